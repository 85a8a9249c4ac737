// The requests that a server answers from its own state.

#include <algorithm>
#include <utility>

#include "api/zookeeper/jute.h"
#include "api/zookeeper/reply.h"
#include "daemon/zookeeper/connection/connections.h"
#include "daemon/zookeeper/connection/node_reads.h"

namespace conclave::daemon::zookeeper {
namespace {

/// A setWatches with more watches takes several turns.
constexpr std::size_t short_restore_watches_max = 64;
/// Events that setWatches makes up have no zxid.
constexpr std::int64_t no_zxid = -1;

/// The event that a watch has missed since that zxid.
std::optional<EventType> missed_event(std::size_t list, const std::optional<NodeRow>& node,
                                      std::int64_t since) {
  if (list == RestoredWatches::exist)
    return node ? std::optional(EventType::created) : std::nullopt;
  if (!node) return EventType::deleted;
  const bool is_data = list == RestoredWatches::data;
  if (static_cast<std::int64_t>(is_data ? node->state.mzxid : node->state.pzxid) <= since)
    return std::nullopt;
  return is_data ? EventType::changed : EventType::children;
}

}  // namespace

std::optional<Code> Connection::answer(const Request& request) {
  std::optional<Code> code = request.problem;
  if (code == Code::ok && request.opcode == OpCode::sync) {
    sync_ = {request.xid, std::string(request.path)};
    synchronize();
    return code;
  }
  const bool restores =
      request.opcode == OpCode::set_watches || request.opcode == OpCode::set_watches2;
  if (code == Code::ok && restores) {
    std::size_t count = 0;
    for (const auto& paths : request.restored.paths) count += paths.size();
    if (count > short_restore_watches_max) return std::nullopt;
    Restoring progress;
    while (!restore_some_watches(request.restored, progress)) {
    }
    code = progress.code;
  }
  // Java authenticates before it restores its watches, and takes any zxid for a promise.
  const bool promises = request.opcode != OpCode::auth && request.opcode != OpCode::sasl;
  const std::size_t start = output_.tail().size();
  Reply reply(output_.tail(), request.xid, promises ? owner_.zxid_ : 0);
  if (code == Code::ok && !restores) code = append_answer(request);
  if (!code) {
    output_.tail().resize(start);
    return std::nullopt;
  }
  reply.end(request.opcode == OpCode::multi && code == Code::no_auth ? Code::ok : *code);
  count_reply();
  return code;
}

std::optional<Code> Connection::append_answer(const Request& request) {
  if (is_node_read(request.opcode)) return read_and_watch(request);
  switch (request.opcode) {
    case OpCode::ping:
      return Code::ok;
    case OpCode::add_watch:
    case OpCode::check_watches:
    case OpCode::remove_watches:
      return change_watches(request);
    case OpCode::auth:
      return authenticate(request);
    case OpCode::sasl:
      return continue_sasl(request.credential);
    case OpCode::who_am_i:
      list_identities();
      return Code::ok;
    case OpCode::reconfig:
      return Code::reconfig_disabled;
    case OpCode::multi:  // Writes get here only if the rules deny them.
      append_failed_multi(output_.tail(), request.parts.size(), first_denied(request).value_or(0),
                          Code::no_auth);
      return Code::no_auth;
    default:
      return Code::no_auth;
  }
}

/// If so, the next tick tries the request again.
bool Connection::must_await_session_end(const Request& request) {
  if (request.problem != Code::ok || !is_node_read(request.opcode)) return false;
  bool must_wait = false;
  host_.read([&](const ReadRows& rows) { must_wait = meets_session_end(rows, request); });
  if (must_wait) enter(Wait::tick);
  return must_wait;
}

std::optional<Code> Connection::read_and_watch(const Request& request) {
  const OpCode opcode = request.opcode;
  const auto need = opcode == OpCode::count_descendants ? Permissions::Need::read_subtree
                                                        : Permissions::Need::read;
  const bool names_a_node = opcode != OpCode::multi_read && opcode != OpCode::get_ephemerals;
  if (names_a_node && !may(need, request.path)) return Code::no_auth;
  if (owner_.listings_.knows(request)) return std::nullopt;
  const std::vector<bool> denied = denied_parts(request);
  std::optional<Code> code;
  host_.read([&](const ReadRows& rows) {
    code =
        append_short_read(output_.tail(), rows, request, {client_.credentials, session_, denied});
  });
  const bool is_watchable = code == Code::ok || (code == Code::no_node && opcode == OpCode::exists);
  if (is_watchable && add_watch(request) != Code::ok) return Code::quota_exceeded;
  return code;
}

std::vector<bool> Connection::denied_parts(const Request& request) {
  std::vector<bool> denied;
  if (permissions() == nullptr) return denied;
  for (const ReadPart& part : request.reads)
    denied.push_back(!may(Permissions::Need::read, part.path));
  return denied;
}

/// Sets the watch that the request asks for, if any.
Code Connection::add_watch(const Request& request) {
  if (request.watch_kinds == 0) return Code::ok;
  Watches& watches = owner_.watches_;
  const bool is_refused =
      host_.memory_of(client_).has_too_many_watches && !watches.has(id_, request.path, any_watch);
  return !is_refused && watches.add(id_, request.path, request.watch_kinds) ? Code::ok
                                                                            : Code::quota_exceeded;
}

Code Connection::change_watches(const Request& request) {
  Watches& watches = owner_.watches_;
  const bool adds = request.opcode == OpCode::add_watch;
  const bool adds_subtree = adds && request.watch_kinds == recursive_watch;
  if (!may(adds_subtree ? Permissions::Need::read_subtree : Permissions::Need::read, request.path))
    return Code::no_auth;
  if (adds) {
    append_int32(output_.tail(), 0);
    return add_watch(request);
  }
  if (!watches.has(id_, request.path, request.watch_kinds)) return Code::no_watcher;
  if (request.opcode == OpCode::remove_watches)
    watches.remove(id_, request.path, request.watch_kinds);
  return Code::ok;
}

/// Appends the events that were missed, and sets the other watches. One that is refused does not
/// stop the rest. The memory budget refuses none, because clients ignore this request's error.
/// Returns true after the last one.
bool Connection::restore_some_watches(const RestoredWatches& restored, Restoring& progress) {
  constexpr WatchKind kinds[] = {data_watch, data_watch, child_watch, persistent_watch,
                                 recursive_watch};
  Code& code = progress.code;
  std::size_t work = 0;
  const auto restore = [&](const ReadRows& rows, std::size_t list, std::string_view path) {
    const bool is_subtree = list == RestoredWatches::recursive;
    if (!may(is_subtree ? Permissions::Need::read_subtree : Permissions::Need::read, path))
      return Code::no_auth;
    if (list < RestoredWatches::persistent) {
      const auto node = find_node_at(rows, locator_of(path));
      if (node) work += node->acl.size() / 8;
      if (const auto type = missed_event(list, node, restored.since)) {
        if (!node || permits(node->acl, perm::read, client_.credentials))
          append_event(output_.tail(), no_zxid, *type, path);
        return code;
      }
    }
    return owner_.watches_.add(id_, path, kinds[list]) ? code : Code::quota_exceeded;
  };
  host_.read([&](const ReadRows& rows) {
    for (; progress.list < restored.paths.size(); ++progress.list, progress.position = 0) {
      const std::vector<std::string_view>& paths = restored.paths[progress.list];
      while (progress.position < paths.size()) {
        if (++work > step_items_max) return;
        code = restore(rows, progress.list, paths[progress.position++]);
      }
    }
  });
  return progress.list == restored.paths.size();
}

void Connection::synchronize() {
  enter(Wait::sync);
  host_.catch_up(client_, then([this](const Result<void>& caught_up) {
                   if (!caught_up) return enter(Wait::failed_sync);
                   after_events([this, zxid = owner_.zxid_] {
                     Reply reply(output_.tail(), sync_.first, zxid);
                     append_buffer(output_.tail(), std::exchange(sync_.second, {}));
                     reply.end(Code::ok);
                     count_reply();
                     enter(Wait::none);
                   });
                 }));
}

}  // namespace conclave::daemon::zookeeper
