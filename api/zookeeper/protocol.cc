#include "api/zookeeper/protocol.h"

#include <utility>

namespace conclave::api::zookeeper {

std::string_view code_name(Code code) {
  constexpr std::pair<Code, std::string_view> names[] = {
      {Code::ok, "ok"},
      {Code::runtime_inconsistency, "RuntimeInconsistency"},
      {Code::marshalling_error, "MarshallingError"},
      {Code::unimplemented, "Unimplemented"},
      {Code::bad_arguments, "BadArguments"},
      {Code::no_node, "NoNode"},
      {Code::no_auth, "NoAuth"},
      {Code::bad_version, "BadVersion"},
      {Code::no_children_for_ephemerals, "NoChildrenForEphemerals"},
      {Code::node_exists, "NodeExists"},
      {Code::not_empty, "NotEmpty"},
      {Code::invalid_acl, "InvalidACL"},
      {Code::auth_failed, "AuthFailed"},
      {Code::no_watcher, "NoWatcher"},
      {Code::reconfig_disabled, "ReconfigDisabled"},
      {Code::quota_exceeded, "QuotaExceeded"},
  };
  for (const auto& [known, name] : names) {
    if (known == code) return name;
  }
  return {};
}

}  // namespace conclave::api::zookeeper
