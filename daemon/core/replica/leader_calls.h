#pragma once

/// What a server that does not lead says to the one that does, and what it hears: the records in
/// the bodies of RpcMethod::propose and read_index. Fields are only ever added.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/model/field.h"
#include "api/rpc/call.h"
#include "base/core/result.h"
#include "daemon/core/command/command.h"

namespace conclave::daemon {

/// Why something asked of a leader was not done; ErrorCode with numbers that do not change.
enum class Refusal : std::uint8_t {
  no_leader = 0,        ///< Certainly not done: ask the next leader.
  unknown_outcome = 1,  ///< It may be done yet.
  failed = 2,
  too_many = 3,
  too_large = 4,
  unavailable = 5,
};

Refusal to_refusal(ErrorCode code);
ErrorCode to_error_code(Refusal refusal);

}  // namespace conclave::daemon

template <>
inline constexpr std::uint64_t conclave::api::enum_end<conclave::daemon::Refusal> = 6;

namespace conclave::daemon {

/// The place of one of the commands among all that an agent says (AgentWrite).
struct PlacedCommand {
  std::uint64_t at = 0;  ///< Which command, from 0.
  std::string node_id;
  std::uint64_t number = 0;

  static constexpr auto fields() {
    using api::field;
    using P = PlacedCommand;
    return api::FieldTable{field(1, "At", &P::at), field(2, "NodeID", &P::node_id),
                           field(3, "Number", &P::number)};
  }
};

/// Commands for the leader's queue, in this order. They are not sent on by who gets them.
struct ProposeCall {
  std::vector<std::string> commands;  ///< Each the record of a Command.
  /// They are carried out by the leader of this term in this term, or not at all; 0 = by whoever
  /// leads when the call arrives, for leaders of version 0.1.0, which refuse a call with this
  /// field.
  std::uint64_t term = 0;
  /// Ascending by their commands; only beside a term.
  std::vector<PlacedCommand> placed = {};

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Commands", &ProposeCall::commands),
                           api::field(2, "Term", &ProposeCall::term),
                           api::field(3, "Placed", &ProposeCall::placed)};
  }
};

/// What became of one of them: an outcome, or why there is none.
struct ProposeAnswer {
  std::optional<Outcome> outcome;
  Refusal refusal = Refusal::no_leader;
  std::string message;
  Reason reason = Reason::none;

  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{
        field(1, "Outcome", &ProposeAnswer::outcome), field(2, "Refusal", &ProposeAnswer::refusal),
        field(3, "Message", &ProposeAnswer::message), field(4, "Reason", &ProposeAnswer::reason)};
  }
};

/// One for each command, in their order.
struct ProposeAnswers {
  std::vector<ProposeAnswer> answers;
  bool has_reasons = false;  ///< False if the leader or the caller is older than 0.4.0.

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Answers", &ProposeAnswers::answers),
                           api::field(2, "HasReasons", &ProposeAnswers::has_reasons)};
  }
};

struct ReadIndexCall {
  bool consistent = false;  ///< Not before a quorum has confirmed a round that begins now.

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Consistent", &ReadIndexCall::consistent)};
  }
};

/// Reads asked for before the call may be answered from a state that has applied this.
struct ReadIndexAnswer {
  std::uint64_t index = 0;

  static constexpr auto fields() {
    return api::FieldTable{api::field(1, "Index", &ReadIndexAnswer::index)};
  }
};

inline constexpr api::RpcCall<ProposeCall, ProposeAnswers> propose_rpc{
    api::RpcMethod::propose, api::RpcCaller::server, api::computed_timeout};
inline constexpr api::RpcCall<ReadIndexCall, ReadIndexAnswer> read_index_rpc{
    api::RpcMethod::read_index, api::RpcCaller::server, std::chrono::seconds(2)};

}  // namespace conclave::daemon
