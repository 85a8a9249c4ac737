#include "cli/commands/import/zookeeper/file_formats.h"

#include <fmt/format.h>
#include <zlib.h>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "api/zookeeper/jute.h"
#include "base/core/bytes.h"

namespace conclave::cli {
namespace {

using api::zookeeper::JuteReader;
using api::zookeeper::NodeState;

/// The magic number and the version. A database id of 8 bytes follows.
constexpr std::string_view zk_snapshot_magic("ZKSN\0\0\0\2", 8);
constexpr std::string_view zk_log_magic("ZKLG\0\0\0\2", 8);
constexpr std::size_t zk_header_bytes = 16;
/// Session, xid, zxid, time and type.
constexpr std::size_t txn_header_bytes = 32;
constexpr std::size_t txn_zxid_offset = 12;
constexpr std::uint64_t ttl_mask = (std::uint64_t{1} << 40) - 1;

enum class TxnType : std::int32_t {
  close_session = -11,
  create_session = -10,
  error = -1,
  create = 1,
  remove = 2,
  set_data = 5,
  set_acl = 7,
  check = 13,
  multi = 14,
  create2 = 15,
  reconfig = 16,
  create_container = 19,
  remove_container = 20,
  create_ttl = 21,
};

std::uint64_t adler32_of(std::string_view bytes) {
  return ::adler32_z(1, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

std::string_view absolute_path(JuteReader& in) {
  const std::string_view path = in.path();
  if (!path.starts_with('/')) in.set_failed();
  return path;
}

/// Containers and TTL nodes are marked in the owner. Bits 40 to 55 of a session id are a part of
/// the time, so they tell a TTL node from a session of the server with the id 255.
void decode_owner(std::uint64_t owner, NodeState& state) {
  if (owner == std::uint64_t{1} << 63) {
    state.is_container = true;
  } else if (owner >> 40 == 0xFF0000) {
    state.ttl_ms = owner & ttl_mask;
  } else {
    state.owner = owner;
  }
}

NodeState read_persisted_stat(JuteReader& in) {
  NodeState state;
  state.czxid = in.u64_be();
  state.mzxid = in.u64_be();
  state.ctime = in.int64();
  state.mtime = in.int64();
  state.version = in.int32();
  state.creations = in.int32();
  state.aversion = in.int32();
  decode_owner(in.u64_be(), state);
  state.pzxid = in.u64_be();
  return state;
}

struct TxnHeader {
  std::uint64_t session;
  std::int64_t time_ms;
};

void replay_create(TxnType type, const TxnHeader& header, JuteReader& in, DataTree& tree) {
  const std::string_view path = absolute_path(in);
  DataTree::Node node;
  node.set_data(in.nullable());
  node.acl = DataTree::share(in.acl());
  NodeState& state = node.state;
  state.czxid = state.mzxid = state.pzxid = tree.zxid();
  state.ctime = state.mtime = header.time_ms;
  state.is_container = type == TxnType::create_container;
  if ((type == TxnType::create || type == TxnType::create2) && in.boolean())
    state.owner = header.session;
  const std::int32_t creations = in.int32();
  if (type == TxnType::create_ttl) state.ttl_ms = in.u64_be() & ttl_mask;
  if (in.ok()) tree.create(path, std::move(node), creations);
}

void replay_set_data(const TxnHeader& header, JuteReader& in, DataTree& tree) {
  DataTree::Node* node = tree.find(absolute_path(in));
  const auto data = in.nullable();
  const std::int32_t version = in.int32();
  if (node == nullptr || !in.ok()) return;
  node->set_data(data);
  node->state.version = version;
  node->state.mzxid = tree.zxid();
  node->state.mtime = header.time_ms;
}

void replay_set_acl(JuteReader& in, DataTree& tree) {
  DataTree::Node* node = tree.find(absolute_path(in));
  auto acl = in.acl();
  const std::int32_t version = in.int32();
  if (node == nullptr || !in.ok()) return;
  node->acl = DataTree::share(std::move(acl));
  node->state.aversion = version;
}

/// Since 3.6 the transaction may list the session's nodes. That matters for a node which the
/// snapshot no longer has, while its parent still has the old pzxid.
void replay_close_session(const TxnHeader& header, JuteReader in, DataTree& tree) {
  std::vector<std::string_view> paths;
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left)
    paths.push_back(absolute_path(in));
  if (!in.ok()) paths.clear();
  for (const std::string_view path : paths) tree.remove(path);
  tree.close_session(header.session);
}

/// Any transaction but a multi. Returns false if it cannot be read. A digest may follow it.
bool replay_one(TxnType type, const TxnHeader& header, JuteReader in, DataTree& tree) {
  switch (type) {
    case TxnType::create:
    case TxnType::create2:
    case TxnType::create_container:
    case TxnType::create_ttl:
      replay_create(type, header, in, tree);
      break;
    case TxnType::remove:
    case TxnType::remove_container:
      if (const std::string_view path = absolute_path(in); in.ok()) tree.remove(path);
      break;
    case TxnType::set_data:
    case TxnType::reconfig:
      replay_set_data(header, in, tree);
      break;
    case TxnType::set_acl:
      replay_set_acl(in, tree);
      break;
    case TxnType::create_session:
      tree.open_session(header.session, in.int32());
      break;
    case TxnType::close_session:
      replay_close_session(header, in, tree);
      break;
    case TxnType::error:
    case TxnType::check:
      break;
    default:
      return false;
  }
  return in.ok();
}

bool replay_multi(const TxnHeader& header, JuteReader in, DataTree& tree) {
  std::vector<std::pair<TxnType, std::string_view>> parts;
  bool has_failed = false;
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    const auto type = static_cast<TxnType>(in.int32());
    parts.emplace_back(type, in.text());
    has_failed = has_failed || type == TxnType::error;
  }
  // A failed multi is logged with the parts before the one that failed.
  if (!in.ok() || has_failed) return in.ok();
  for (const auto& [type, body] : parts) {
    if (!replay_one(type, header, JuteReader(body), tree)) return false;
  }
  return true;
}

struct LogRecord {
  std::uint64_t checksum;
  std::string_view txn;
  std::string_view rest;  ///< Of the log.

  bool is_intact() const { return checksum == adler32_of(txn); }
  std::uint64_t zxid() const { return load_u64_be(txn.data() + txn_zxid_offset); }
};

/// The record at the front, if it is complete.
std::optional<LogRecord> front_record(std::string_view bytes) {
  JuteReader in(bytes);
  const std::uint64_t checksum = in.u64_be();
  const std::string_view txn = in.text();
  if (in.u8() != 'B' || txn.size() < txn_header_bytes) return std::nullopt;
  return LogRecord{checksum, txn, in.rest()};
}

/// A write that was cut short has nothing behind it. Damage has.
bool has_later_record(std::string_view bytes) {
  for (; !bytes.empty(); bytes.remove_prefix(1)) {
    const auto record = front_record(bytes);
    if (record && record->checksum >> 32 == 0 && record->is_intact()) return true;
  }
  return false;
}

Result<void> replay_record(const LogRecord& record, DataTree& tree) {
  CONCLAVE_TRY(check_no_gap(tree.zxid(), record.zxid()));
  JuteReader in(record.txn);
  const std::uint64_t session = in.u64_be();
  in.int32();
  tree.advance_to(in.u64_be());
  const TxnHeader header{session, in.int64()};
  const std::int32_t number = in.int32();
  const auto type = static_cast<TxnType>(number);
  if (type == TxnType::multi ? replay_multi(header, in, tree) : replay_one(type, header, in, tree))
    return {};
  return fail(ErrorCode::failed,
              fmt::format("transaction {:#x}, of type {}, is not in ZooKeeper's format",
                          tree.zxid(), number));
}

}  // namespace

Result<DataTree> read_zookeeper_snapshot(std::string_view bytes, std::uint64_t zxid) {
  if (!bytes.starts_with(zk_snapshot_magic))
    return fail(ErrorCode::corrupt, "it does not begin like a snapshot of ZooKeeper");
  JuteReader in(bytes);
  in.take(zk_header_bytes);
  DataTree tree(zxid);
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    const std::uint64_t id = in.u64_be();
    tree.open_session(id, in.int32());
  }
  std::map<std::int64_t, DataTree::SharedAcl> acls{{-1, DataTree::share({})}};
  for (std::size_t left = in.count(); left > 0 && in.ok(); --left) {
    const std::int64_t id = in.int64();
    acls[id] = DataTree::share(in.acl());
  }
  // The root is "", and "/" ends the list.
  for (std::string_view path = in.path(); in.ok() && path != "/"; path = in.path()) {
    const auto data = in.nullable();
    const DataTree::SharedAcl& acl = acls[in.int64()];
    DataTree::Node node{.state = read_persisted_stat(in), .acl = acl};
    node.set_data(data);
    if (path.empty()) path = "/";
    if (!path.starts_with('/') || !tree.restore(path, std::move(node))) in.set_failed();
  }
  const std::string_view covered = bytes.substr(0, bytes.size() - in.rest().size());
  const std::uint64_t checksum = in.u64_be();
  if (!in.ok()) return fail(ErrorCode::corrupt, "it is incomplete or damaged");
  if (checksum != adler32_of(covered)) return fail(ErrorCode::corrupt, "its checksum is wrong");
  return tree;
}

Result<void> replay_zookeeper_log(std::string_view bytes, DataTree& tree, std::uint64_t& applied) {
  // ZooKeeper extends a log with zeros before it writes there.
  const std::string_view written = bytes.substr(0, bytes.find_last_not_of('\0') + 1);
  if (zk_log_magic.starts_with(written)) return {};
  if (!written.starts_with(zk_log_magic))
    return fail(ErrorCode::corrupt, "it does not begin like a transaction log of ZooKeeper");
  if (written.size() <= zk_header_bytes) return {};
  for (std::string_view rest = written.substr(zk_header_bytes); !rest.empty();) {
    const auto record = front_record(rest);
    if (!record && !has_later_record(rest)) break;
    if (!record || !record->is_intact()) {
      return fail(ErrorCode::corrupt,
                  fmt::format("it is damaged at byte {}; use the files of another server",
                              written.size() - rest.size()));
    }
    rest = record->rest;
    if (record->zxid() <= tree.zxid()) continue;
    CONCLAVE_TRY(replay_record(*record, tree));
    ++applied;
  }
  return {};
}

Result<void> check_no_gap(std::uint64_t last_zxid, std::uint64_t next_zxid) {
  // The low half counts from 1 in each epoch.
  if (next_zxid <= last_zxid || next_zxid == last_zxid + 1 || (next_zxid & 0xFFFFFFFF) == 1)
    return {};
  return fail(ErrorCode::not_found,
              fmt::format("the transactions between zxid {:#x} and {:#x} are missing", last_zxid,
                          next_zxid));
}

}  // namespace conclave::cli
