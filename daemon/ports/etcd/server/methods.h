#pragma once

/// The table of all methods of the etcd port.

#include <cstdint>
#include <span>
#include <string_view>

#include "api/admission/call.h"
#include "daemon/ports/etcd/server/call.h"

namespace conclave::daemon::etcd {

enum class Shape : std::uint8_t { unary, server_stream, bidi_stream };

struct Method {
  std::string_view path;          ///< Of gRPC: "/etcdserverpb.KV/Range".
  std::string_view gateway_path;  ///< After "/v3/"; "" = the gateway does not have the method.
  Task<GrpcResult<void>> (*serve)(Call* call);
  api::Urgency urgency;
  /// It counts against the rate of writes, is always audited, and has the size limit of a write.
  bool is_write;
  Shape shape = Shape::unary;
  bool waits = false;  ///< It waits in line for a lock or an election.
};

std::span<const Method> methods();
/// `path`: of a gRPC request, or of one to the gateway. nullptr if there is no such method.
const Method* find_method(std::string_view path, api::Encoding encoding);

}  // namespace conclave::daemon::etcd
