// The requests that a server answers from its own state.

#include <algorithm>

#include "api/zookeeper/jute.h"
#include "api/zookeeper/reply.h"
#include "daemon/tables/zookeeper/clients.h"
#include "daemon/zookeeper/connection/connections.h"

namespace conclave::daemon::zookeeper {
namespace {

constexpr std::size_t reply_bytes_max = 32 << 20;
/// Events that setWatches makes up have no zxid.
constexpr std::int64_t no_zxid = -1;

/// A list whose count is known only at its end, and that may not make `out` longer than a limit.
class NameList {
 public:
  NameList(std::string& out, std::size_t end_max)
      : out_(out), start_(out.size()), end_max_(end_max) {
    append_int32(out, 0);
  }
  bool add(std::string_view name) {
    append_buffer(out_, name);
    ++count_;
    return out_.size() <= end_max_;
  }
  Code end() {
    patch_int32(out_, start_, count_);
    return out_.size() <= end_max_ ? Code::ok : Code::quota_exceeded;
  }

 private:
  std::string& out_;
  const std::size_t start_;
  const std::size_t end_max_;
  std::size_t count_ = 0;
};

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

Code Connection::answer(const Request& request) {
  Code code = request.problem;
  if (code == Code::ok && request.opcode == OpCode::sync) {
    sync_.emplace(request.xid, request.path);
    synchronize();
    return code;
  }
  const bool restores =
      request.opcode == OpCode::set_watches || request.opcode == OpCode::set_watches2;
  if (code == Code::ok && restores) code = restore_watches(request.restored);
  // Java authenticates before it restores its watches, and takes any zxid for a promise.
  const bool promises = request.opcode != OpCode::auth && request.opcode != OpCode::sasl;
  Reply reply(output_, request.xid, promises ? owner_.zxid_ : 0);
  if (code == Code::ok && !restores) code = append_answer(request);
  reply.end(request.opcode == OpCode::multi && code == Code::no_auth ? Code::ok : code);
  count_reply();
  return code;
}

Code Connection::append_answer(const Request& request) {
  switch (request.opcode) {
    case OpCode::ping:
      return Code::ok;
    case OpCode::exists:
    case OpCode::get_data:
    case OpCode::get_acl:
    case OpCode::get_children:
    case OpCode::get_children2:
    case OpCode::count_descendants:
      return read_and_watch(request);
    case OpCode::multi_read:
      return read_several(request);
    case OpCode::get_ephemerals:
      return list_ephemerals(request.path);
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
      append_failed_multi(output_, request.parts.size(), first_denied(request).value_or(0),
                          Code::no_auth);
      return Code::no_auth;
    default:
      return Code::no_auth;
  }
}

/// `bytes_max`: how long the output may become.
Code Connection::read_node(const ReadRows& rows, OpCode opcode, std::string_view path,
                           std::size_t bytes_max) {
  const bool is_count = opcode == OpCode::count_descendants;
  if (!may(is_count ? Permissions::Need::read_subtree : Permissions::Need::read, path))
    return Code::no_auth;
  if (opcode == OpCode::exists && path.contains('\0')) return Code::bad_arguments;
  const std::string locator = locator_of(path);
  const auto node = find_node_at(rows, locator);
  if (!node) return Code::no_node;
  const std::int64_t perms = opcode == OpCode::get_acl ? perm::read | perm::admin : perm::read;
  if (!permits(node->acl, perms, client_.credentials)) return Code::no_auth;
  if (opcode == OpCode::get_data) {
    if (output_.size() + node->state.length > bytes_max) return Code::quota_exceeded;
    if (node->state.is_null) {
      append_int32(output_, -1);
    } else {
      append_buffer(output_, node->state.length == 0 ? "" : data_at(rows, locator));
    }
  } else if (opcode == OpCode::get_acl) {
    append_acl(output_, shown_acl(node->acl, client_.credentials));
  } else if (is_count) {
    append_u32_be(output_, static_cast<std::uint32_t>(count_descendants(rows, path)));
  } else if (opcode != OpCode::exists) {
    NameList names(output_, bytes_max);
    visit_children(rows, path, [&](std::string_view name) { return names.add(name); });
    if (const Code code = names.end(); code != Code::ok) return code;
  }
  if (opcode != OpCode::get_children && !is_count) append_stat(output_, node->state);
  return Code::ok;
}

Code Connection::read_and_watch(const Request& request) {
  Code code = Code::ok;
  host_.read([&](const ReadRows& rows) {
    code = read_node(rows, request.opcode, request.path, output_.size() + reply_bytes_max);
  });
  const bool is_watchable =
      code == Code::ok || (code == Code::no_node && request.opcode == OpCode::exists);
  if (request.watch_kinds == 0 || !is_watchable) return code;
  return owner_.watches_.add(id_, request.path, request.watch_kinds) ? code : Code::quota_exceeded;
}

Code Connection::read_several(const Request& request) {
  const std::size_t bytes_max = output_.size() + reply_bytes_max;
  Code code = Code::ok;
  host_.read([&](const ReadRows& rows) {
    for (const ReadPart& part : request.reads) {
      const std::size_t start = output_.size();
      append_part_header(output_, part.opcode);
      code = read_node(rows, part.opcode, part.path, bytes_max);
      if (code == Code::quota_exceeded) return;
      if (code == Code::ok) continue;
      output_.resize(start);
      append_failed_part(output_, code);
    }
  });
  append_multi_end(output_);
  return code == Code::quota_exceeded ? code : Code::ok;
}

Code Connection::list_ephemerals(std::string_view prefix) {
  NameList paths(output_, output_.size() + reply_bytes_max);
  host_.read([&](const ReadRows& rows) {
    visit_ephemerals(rows, session_, [&](const EphemeralRow& owned) {
      return !owned.path.starts_with(prefix) || paths.add(owned.path);
    });
  });
  return paths.end();
}

Code Connection::change_watches(const Request& request) {
  Watches& watches = owner_.watches_;
  const bool adds = request.opcode == OpCode::add_watch;
  const bool adds_subtree = adds && request.watch_kinds == recursive_watch;
  if (!may(adds_subtree ? Permissions::Need::read_subtree : Permissions::Need::read, request.path))
    return Code::no_auth;
  if (adds) {
    append_int32(output_, 0);
    return watches.add(id_, request.path, request.watch_kinds) ? Code::ok : Code::quota_exceeded;
  }
  if (!watches.has(id_, request.path, request.watch_kinds)) return Code::no_watcher;
  if (request.opcode == OpCode::remove_watches)
    watches.remove(id_, request.path, request.watch_kinds);
  return Code::ok;
}

/// Appends the events that were missed, and sets the other watches. One that is refused does not
/// stop the rest.
Code Connection::restore_watches(const RestoredWatches& restored) {
  constexpr WatchKind kinds[] = {data_watch, data_watch, child_watch, persistent_watch,
                                 recursive_watch};
  Code code = Code::ok;
  const auto restore = [&](const ReadRows& rows, std::size_t list, std::string_view path) {
    const bool is_subtree = list == RestoredWatches::recursive;
    if (!may(is_subtree ? Permissions::Need::read_subtree : Permissions::Need::read, path))
      return Code::no_auth;
    if (list < RestoredWatches::persistent) {
      const auto node = find_node_at(rows, locator_of(path));
      if (const auto type = missed_event(list, node, restored.since)) {
        if (!node || permits(node->acl, perm::read, client_.credentials))
          append_event(output_, no_zxid, *type, path);
        return code;
      }
    }
    return owner_.watches_.add(id_, path, kinds[list]) ? code : Code::quota_exceeded;
  };
  host_.read([&](const ReadRows& rows) {
    for (std::size_t list = 0; list < restored.paths.size(); ++list) {
      for (const std::string_view path : restored.paths[list]) code = restore(rows, list, path);
    }
  });
  return code;
}

void Connection::synchronize() {
  host_.catch_up(client_, then([this](const Result<void>& caught_up) {
                   needs_retry_ = !caught_up;
                   if (needs_retry_) return;
                   Reply reply(output_, sync_->first, owner_.zxid_);
                   append_buffer(output_, sync_->second);
                   reply.end(Code::ok);
                   count_reply();
                   sync_.reset();
                 }));
}

}  // namespace conclave::daemon::zookeeper
