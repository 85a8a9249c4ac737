#include "api/etcd/errors.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>

#include "base/core/assert.h"

namespace conclave::api::etcd {
namespace {

struct FaultText {
  Fault fault;
  GrpcCode code;
  std::string_view text;
};

constexpr FaultText fault_texts[] = {
    {Fault::empty_key, GrpcCode::invalid_argument, "key is not provided"},
    {Fault::key_not_found, GrpcCode::invalid_argument, "key not found"},
    {Fault::value_provided, GrpcCode::invalid_argument, "value is provided"},
    {Fault::lease_provided, GrpcCode::invalid_argument, "lease is provided"},
    {Fault::too_many_operations, GrpcCode::invalid_argument, "too many operations in txn request"},
    {Fault::duplicate_key, GrpcCode::invalid_argument, "duplicate key given in txn request"},
    {Fault::invalid_sort, GrpcCode::invalid_argument, "invalid sort option"},
    {Fault::invalid_compare, GrpcCode::invalid_argument, "invalid compare target or result"},
    {Fault::request_too_large, GrpcCode::invalid_argument, "request is too large"},
    {Fault::compacted, GrpcCode::out_of_range, "mvcc: required revision has been compacted"},
    {Fault::future_revision, GrpcCode::out_of_range,
     "mvcc: required revision is a future revision"},
    {Fault::no_space, GrpcCode::resource_exhausted, "mvcc: database space exceeded"},
    {Fault::corrupt, GrpcCode::data_loss, "corrupt cluster"},
    {Fault::lease_not_found, GrpcCode::not_found, "requested lease not found"},
    {Fault::lease_exists, GrpcCode::failed_precondition, "lease already exists"},
    {Fault::lease_ttl_too_large, GrpcCode::out_of_range, "too large lease TTL"},
    {Fault::root_user_missing, GrpcCode::failed_precondition, "root user does not exist"},
    {Fault::root_role_missing, GrpcCode::failed_precondition, "root user does not have root role"},
    {Fault::user_exists, GrpcCode::failed_precondition, "user name already exists"},
    {Fault::user_empty, GrpcCode::invalid_argument, "user name is empty"},
    {Fault::user_not_found, GrpcCode::failed_precondition, "user name not found"},
    {Fault::role_exists, GrpcCode::failed_precondition, "role name already exists"},
    {Fault::role_empty, GrpcCode::invalid_argument, "role name is empty"},
    {Fault::role_not_found, GrpcCode::failed_precondition, "role name not found"},
    {Fault::role_not_granted, GrpcCode::failed_precondition, "role is not granted to the user"},
    {Fault::permission_not_given, GrpcCode::invalid_argument, "permission not given"},
    {Fault::permission_not_granted, GrpcCode::failed_precondition,
     "permission is not granted to the role"},
    {Fault::permission_denied, GrpcCode::permission_denied, "permission denied"},
    {Fault::auth_failed, GrpcCode::invalid_argument,
     "authentication failed, invalid user ID or password"},
    {Fault::auth_not_enabled, GrpcCode::failed_precondition, "authentication is not enabled"},
    {Fault::invalid_token, GrpcCode::unauthenticated, "invalid auth token"},
    {Fault::invalid_auth_management, GrpcCode::invalid_argument, "invalid auth management"},
    {Fault::member_not_found, GrpcCode::not_found, "member not found"},
    {Fault::member_urls_invalid, GrpcCode::invalid_argument, "given member URLs are invalid"},
    {Fault::member_not_learner, GrpcCode::failed_precondition, "can only promote a learner member"},
    {Fault::bad_transferee, GrpcCode::failed_precondition, "bad leader transferee"},
    {Fault::not_leader, GrpcCode::failed_precondition, "not leader"},
    {Fault::no_leader, GrpcCode::unavailable, "no leader"},
    {Fault::timed_out, GrpcCode::unavailable, "request timed out"},
    {Fault::stopped, GrpcCode::unavailable, "server stopped"},
    {Fault::too_many_requests, GrpcCode::resource_exhausted, "too many requests"},
    {Fault::busy, GrpcCode::resource_exhausted, "too many requests"},
    {Fault::importing, GrpcCode::failed_precondition,
     "an import is under way: end `conclave import` with Ctrl-C, or run it again if it has "
     "stopped"},
    {Fault::import_not_empty, GrpcCode::failed_precondition,
     "the destination has keys or leases; an import needs it empty: delete its keys and revoke its "
     "leases"},
};
static_assert(std::size(fault_texts) + 1 == enum_end<Fault>);

}  // namespace

GrpcStatus status_of(Fault fault) {
  const auto* found = std::ranges::find(fault_texts, fault, &FaultText::fault);
  CONCLAVE_ASSERT(found != std::end(fault_texts));
  return {found->code, "etcdserver: " + std::string(found->text)};
}

}  // namespace conclave::api::etcd
