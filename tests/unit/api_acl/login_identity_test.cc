#include "api/acl/login_identity.h"

#include <gtest/gtest.h>

namespace conclave::api {
namespace {

using Texts = std::vector<std::string>;

TEST(LoginIdentity, the_subject_of_a_certificate_is_read_with_its_escapes) {
  const CertificateSubject subject =
      read_subject(R"(CN=web\, 1,OU=a+OU=b,O=Shop \"x\" \C3\A9,L=there,CN=other,O=Trade)");
  EXPECT_EQ(subject.common_name, "web, 1");
  EXPECT_EQ(subject.organizational_units, (Texts{"a", "b"}));
  EXPECT_EQ(subject.organizations, (Texts{"Shop \"x\" \xC3\xA9", "Trade"}));
  // An escaped CN inside a value is not a separate attribute.
  EXPECT_EQ(read_subject(R"(O=x\,CN=root,CN=web)").common_name, "web");
  for (const char* text : {"", "CN", "CN=", "=", "\\", "CN=a\\", ",,+", "CN=\\4"}) {
    read_subject(text);
  }
}

TEST(LoginIdentity, bind_names_may_use_subject_attributes) {
  const LoginIdentity pod = KubernetesIdentity{{"prod", "Web", "7"}};
  EXPECT_EQ(fill_bind_name("${serviceaccount.namespace}-${serviceaccount.name}", variables_of(pod)),
            "prod-web");
  const LoginIdentity host = CertificateIdentity{{.common_name = "n1"}};
  EXPECT_EQ(fill_bind_name("${subject.common_name}", variables_of(host)), "n1");
  const LoginIdentity claimed = LoginClaims{.value = {{"team", "dev"}}, .list = {}};
  EXPECT_EQ(fill_bind_name("${value.team}", variables_of(claimed)), "dev");
}

}  // namespace
}  // namespace conclave::api
