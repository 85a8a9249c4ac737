#pragma once

/// A minimal protocol over daemon/request, as a model for real ones: it decodes, calls and encodes.
///
///   put KEY VALUE              ok REVISION
///   range BEGIN END REVISION   ok KEY=VALUE ...
///   watch BEGIN END REVISION   ok; then events() has the changes after that revision
///   renew SESSION              ok TTL

#include <fmt/format.h>
#include <map>
#include <memory>
#include <sstream>
#include <string>

#include "daemon/request/admitted.h"
#include "daemon/request/range_read.h"
#include "daemon/request/sessions.h"
#include "daemon/request/write.h"
#include "daemon/stream/watcher.h"

namespace conclave::daemon {

class LineConnection {
 public:
  LineConnection(AccessContext& context, Requester client)
      : context_(context), client_(std::move(client)) {}

  Task<std::string> answer(std::string line) {
    Request request;
    std::istringstream(line) >> request.verb >> request.first >> request.second >> request.revision;
    const bool writes = request.verb == "put";
    Operation operation{.urgency = writes ? api::Urgency::write : api::Urgency::read,
                        .writes = writes,
                        .event_type = "LineEvent",
                        .name = request.verb,
                        .target = request.first};
    if (request.verb == "renew") operation.urgency = api::Urgency::vital;
    const auto reply = co_await admitted(&context_, client_, std::move(operation),
                                         [&](const Requester* who) { return run(who, request); });
    co_return reply ? "ok" + *reply : error_line(reply.error());
  }

  /// One line for each event that has arrived.
  std::string events() {
    const EventBatch batch = watcher_->next();
    std::string lines = batch.gap ? "error compacted\n" : "";
    for (const WatchEvent& event : batch.events) {
      const api::KvEntry entry = event.key_entry().value_or(api::KvEntry{});
      lines += fmt::format("{} {} {}={}\n", event.position.revision,
                           event.change_type == ChangeType::set ? "put" : "delete", entry.key,
                           entry.value.data);
    }
    return batch.error ? lines + error_line(*batch.error) : lines;
  }

 private:
  struct Request {
    std::string verb;
    std::string first;
    std::string second;
    std::uint64_t revision = 0;
  };

  Task<Result<std::string>> run(const Requester* who, Request request) {
    const KeyRange range{request.first, request.second};
    if (request.verb == "put") {
      const auto outcome = co_await commit(
          &context_, who, {.body = KvOp{.key = request.first, .value = {request.second}}});
      if (!outcome) co_return std::unexpected(outcome.error());
      co_return fmt::format(" {}", outcome->revision);
    }
    if (request.verb == "range") {
      const auto found = co_await read_range(&context_, who, {range, request.revision});
      if (!found) co_return std::unexpected(found.error());
      std::string pairs;
      for (const api::KvEntry& one : found->entries) pairs += " " + one.key + "=" + one.value.data;
      co_return pairs;
    }
    if (request.verb == "watch") {
      auto watcher = co_await begin_watch(
          &context_, *who,
          {.selection = Selection::of_keys(range), .after = StreamPosition{request.revision}});
      if (!watcher) co_return std::unexpected(watcher.error());
      watcher_ = std::move(*watcher);
      co_return "";
    }
    if (request.verb != "renew") co_return refuse("unknown verb");
    const auto session = co_await renew_session(&context_, who, request.first);
    if (!session) co_return std::unexpected(session.error());
    co_return " " + session->ttl;
  }

  static std::string error_line(const Error& error) {
    static const std::map<Reason, std::string> words = {
        {Reason::compacted, "compacted"},
        {Reason::future_revision, "future"},
        {Reason::session_not_found, "no-session"},
        {Reason::token_not_found, "no-token"},
        {Reason::no_space, "full"},
        {Reason::value_too_large, "too-large"},
        {Reason::rate_limited, "slow-down"},
        {Reason::no_such_datacenter, "no-datacenter"}};
    const auto word = words.find(error.reason);
    if (word != words.end()) return "error " + word->second;
    return error.code == ErrorCode::denied ? "error denied" : "error " + error.message;
  }

  AccessContext& context_;
  const Requester client_;
  std::unique_ptr<Watcher> watcher_;
};

}  // namespace conclave::daemon
