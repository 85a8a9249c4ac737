// Fuzzes the readers of ZooKeeper's files. The input is a flag byte, the size of a snapshot in two
// bytes, the snapshot and a log. With the flag, checksums are corrected first, so that mutations
// get past them. What is accepted must be a tree that a server can hold.

#include <zlib.h>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "api/zookeeper/path.h"
#include "base/core/assert.h"
#include "base/core/bytes.h"
#include "cli/commands/import/zookeeper/file_formats.h"
#include "tests/fuzz/input.h"

namespace conclave::fuzz::zookeeper_files_target {
namespace {

void append_checksum(std::string& out, std::string_view bytes) {
  append_u64_be(out, ::adler32_z(1, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

std::string with_record_checksums(std::string_view log) {
  ByteReader in(log);
  std::string out(in.take(16));
  for (;;) {
    const std::string_view rest = in.rest();
    in.u64_be();
    const std::string_view txn = in.take(in.u32_be());
    in.u8();
    if (!in.ok()) return out.append(rest);
    append_checksum(out, txn);
    out += rest.substr(8, 4 + txn.size() + 1);
  }
}

void check_content(const cli::ZooKeeperContent& content) {
  namespace zk = api::zookeeper;
  std::set<std::uint64_t> owners{0};
  for (const zk::ImportedSession& session : content.sessions)
    CONCLAVE_ASSERT(owners.insert(session.id).second && session.timeout_ms > 0);
  std::map<std::string_view, std::uint64_t> children;
  for (const zk::ImportedNode& node : content.nodes) {
    CONCLAVE_ASSERT(zk::is_valid_path(node.path) && children.emplace(node.path, 0).second);
    CONCLAVE_ASSERT(children.contains(zk::parent_of(node.path)));
    if (node.path != "/") ++children[zk::parent_of(node.path)];
    CONCLAVE_ASSERT(owners.contains(node.state.owner));
    CONCLAVE_ASSERT(node.state.length == node.data.data.size());
    CONCLAVE_ASSERT(std::max({node.state.czxid, node.state.mzxid, node.state.pzxid}) <=
                    content.highest_zxid);
  }
  for (const zk::ImportedNode& node : content.nodes)
    CONCLAVE_ASSERT(children[node.path] == node.state.children);
  for (const std::string_view path : zk::system_paths) CONCLAVE_ASSERT(children.contains(path));
}

}  // namespace

void check(std::string_view bytes) {
  Input input(bytes);
  const bool corrects = (input.byte() & 1) != 0;
  const std::string_view given = input.take(input.below(1 << 16));
  std::string snapshot(given);
  std::string log(input.rest());
  if (corrects) {
    append_checksum(snapshot, given);
    log = with_record_checksums(log);
  }
  cli::DataTree tree = cli::read_zookeeper_snapshot(snapshot, 0).value_or(cli::DataTree());
  std::uint64_t applied = 0;
  if (cli::replay_zookeeper_log(log, tree, applied)) {
    std::uint64_t again = 0;
    CONCLAVE_ASSERT(cli::replay_zookeeper_log(log, tree, again) && again == 0);
  }
  if (const auto content = std::move(tree).finish()) check_content(*content);
}

const bool is_registered = register_target("zookeeper_files", check);

}  // namespace conclave::fuzz::zookeeper_files_target
