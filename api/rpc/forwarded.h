#pragma once

/// HTTP requests and responses as RpcMethod::http carries them between nodes. They are records, to
/// which fields are only ever added. Pure.

#include <string>
#include <string_view>

#include "api/http/message.h"
#include "api/rpc/lasting_calls.h"
#include "base/core/result.h"

namespace conclave::api {

/// The called server answers an HTTP request as if a client had sent it. A body may follow the
/// reply, so the functions below encode both, and the caller uses LastingRpc::call_until().
inline constexpr RpcRow http_rpc{RpcMethod::http, RpcCaller::any_node, computed_timeout};

/// The id of the node in asked_node_header. The called server adds it, because a node may claim any
/// name.
inline constexpr std::string_view asked_node_id_header = "x-conclave-node-id";

/// Says, with any value, that the node which forwards the request accepts a body that follows the
/// reply. Nodes of version 0.1.0 do not send it and get the whole body in the reply.
inline constexpr std::string_view takes_body_header = "x-conclave-takes-body";

/// A request id that an agent has made up, so that it can repeat a request for a lock or a task.
/// Unlike a client's id it is never refused: a server that cannot honour it ignores it.
inline constexpr std::string_view ticket_header = "x-conclave-ticket";
/// The ID of the agent's connection lease, if the agent holds the lock for its client
/// (api/locks/calls.h).
inline constexpr std::string_view lease_header = "x-conclave-carrier";

/// Names the datacenter in which the client asked, if that is not this one.
inline constexpr std::string_view origin_header = "x-conclave-origin";

/// Says, with any value, that the node which the client asked has translate_wan_addrs.
inline constexpr std::string_view translate_header = "x-conclave-translate";

/// What clients are told when nothing was done because there is no leader.
inline constexpr std::string_view no_cluster_leader = "No cluster leader";

/// GET, HEAD and OPTIONS, which can safely be repeated.
bool is_read(const Request& request);
/// The error message for a write that was forwarded but got no response.
std::string unknown_write(std::string_view why);

struct Forwarded {
  Request request;
  /// The node whose agent was asked; "" = a server forwards what only the leader can answer.
  std::string node;
};

/// Method, target, body, the client's address, and the headers that matter to handlers of servers.
std::string encode_forwarded(const Request& request, std::string_view node);
/// Drops `pretty`, because the forwarding node indents, and headers that encode_forwarded() would
/// not send. ErrorCode::corrupt or bad_request.
Result<Forwarded> decode_forwarded(std::string_view bytes);

/// Status, content type, headers and body, without what a router adds to every response. A stream
/// becomes the reply's body. Requires: the response is not parked.
RpcReply encode_answer(Response response);
Result<Response> decode_answer(RpcReply reply);

}  // namespace conclave::api
