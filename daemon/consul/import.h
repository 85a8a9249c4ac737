#pragma once

/// Makes a snapshot of ours out of a Consul's, while that arrives: what a restore then puts in
/// place like any other. Blocking; one thread at a time.
///
/// The state's own functions write the catalog, so that every index is as if a client had
/// registered it. What this version has no use for is kept (daemon/tables/consul_records.h), and
/// without access control also what that consists of; tombstones and half-sent writes are not.

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/model/acl.h"
#include "base/core/result.h"
#include "base/run/seal.h"
#include "daemon/consul/record_stream.h"
#include "daemon/snapshot/row_sorter.h"
#include "daemon/snapshot/snapshot_output.h"
#include "daemon/state/step.h"
#include "daemon/store/memory_rows.h"

namespace conclave::daemon {

/// Of what is held in memory, so that no state takes more, however large or hostile it is.
struct ConsulImportLimits {
  std::uint64_t node_bytes_max = 256 << 20;  ///< Records of one node.
  /// Ids of sessions, names of services, and what access control consists of.
  std::uint64_t names_bytes_max = 256 << 20;
};

class ConsulImport {
 public:
  /// Everything is written at `path`: first what has to be sorted, then the snapshot.
  /// `seal`: for the secrets of tokens; nullptr: there is no access control here.
  explicit ConsulImport(std::string path, ConsulImportLimits limits = {},
                        std::shared_ptr<Seal> seal = nullptr);
  ConsulImport(const ConsulImport&) = delete;
  ConsulImport& operator=(const ConsulImport&) = delete;

  /// The next bytes of the state. Errors `bad_request` name the record.
  Result<void> feed(std::string_view bytes) { return records_.feed(bytes); }
  /// After the last of them, and once the archive was found whole.
  Result<void> begin_snapshot();
  /// About a MiB more of it; true when the file is whole and durable.
  Result<bool> step();

  const std::string& id() const { return output_->id(); }  ///< After the last step.
  std::uint64_t size() const { return output_->size(); }
  /// How many records there are that nothing here uses, by Consul's name of their type.
  const std::map<std::string, std::uint64_t>& unused() const { return unused_; }
  /// Tokens with rules of their own, as before Consul 1.4.
  const std::vector<std::string>& dropped_tokens() const { return dropped_tokens_; }

 private:
  Result<void> take(const ConsulRecord& record);
  Result<void> take_registration(const ConsulRecord& record);
  Result<void> take_kv(const ConsulRecord& record);
  Result<void> take_session(const ConsulRecord& record);
  Result<void> take_coordinates(const ConsulRecord& record);
  Result<void> take_query(const ConsulRecord& record);
  Result<void> take_autopilot(const ConsulRecord& record);
  Result<void> take_index(const ConsulRecord& record);
  Result<void> take_access(const ConsulRecord& record);
  Result<void> write_access();
  Result<void> keep(const ConsulRecord& record);

  /// Runs `change` as a command of that revision would; it returns why not, or "".
  Result<void> write(MemoryRows& rows, std::uint64_t revision,
                     FunctionRef<std::string(Step&)> change);
  Result<void> hand_over(const MemoryRows& rows);
  Result<void> end_node();
  using Names = std::set<std::string, std::less<>>;
  Result<void> remember(Names& names, std::string_view name);
  Result<void> account_for(std::uint64_t bytes);

  const std::string path_;
  const ConsulImportLimits limits_;
  const std::shared_ptr<Seal> seal_;
  ConsulRecordStream records_;
  RowSorter sorter_;
  Meta meta_;
  std::string node_;                    ///< Whose records arrive.
  MemoryRows node_rows_;                ///< What they have become.
  std::uint64_t node_bytes_ = 0;        ///< Of them, as they arrived.
  Names sessions_;                      ///< Ids.
  Names service_keys_;                  ///< Of index rows, one for each name.
  std::vector<api::AclObject> access_;  ///< In any order: tokens come before what they link to.
  std::uint64_t names_bytes_ = 0;
  std::map<std::string, std::uint64_t> unused_;
  std::vector<std::string> dropped_tokens_;
  std::unique_ptr<RowSource> rows_;
  std::unique_ptr<SnapshotOutput> output_;
};

/// Indexes that our own state has; the others in a snapshot are kept.
bool is_own_consul_index(std::string_view key);

}  // namespace conclave::daemon
