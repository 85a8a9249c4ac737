#include "api/acl/grant.h"

#include <gtest/gtest.h>

#include "api/model/acl.h"

namespace conclave::api {
namespace {

TEST(Grant, ReportsMissingPermissionInConsulWording) {
  const Grant grant{.accessor_id = "id", .permissions = {{}, Level::deny}};
  EXPECT_EQ(grant.check(Resource::key, Level::read, "a").error(),
            (Error{ErrorCode::denied,
                   "Permission denied: token with AccessorID 'id' lacks "
                   "permission 'key:read' on \"a\""}));
  EXPECT_EQ(grant.check(Resource::operator_, Level::write).error().message,
            "Permission denied: token with AccessorID 'id' lacks permission 'operator:write'");
  const Grant anonymous{.accessor_id = std::string(anonymous_token_id),
                        .permissions = {{}, Level::deny}};
  EXPECT_EQ(
      anonymous.check(Resource::key, Level::read, "a").error().message,
      "Permission denied: anonymous token lacks permission 'key:read' on \"a\". The anonymous "
      "token is used implicitly when a request does not specify a token.");
}

TEST(Grant, AllowsEverythingWithoutAccessControl) {
  const SharedGrant grant = unlimited_grant();
  EXPECT_TRUE(grant->check(Resource::acl, Level::write).has_value());
  EXPECT_TRUE(grant->check_writing_below("").has_value());
}

}  // namespace
}  // namespace conclave::api
