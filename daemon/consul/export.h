#pragma once

/// Writes a state as the one in a Consul snapshot (state.bin), a piece at a time: the records and
/// their order as Consul 1.12 has them, those that an import kept in their places. Blocking; one
/// thread at a time.
///
/// What Consul has no place for is left out: fences, lock-delays, kept requests, user events,
/// changes, members.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "api/msgpack/fields.h"
#include "base/core/result.h"
#include "base/run/file.h"
#include "base/run/seal.h"
#include "daemon/consul/record_stream.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

class ConsulExport {
 public:
  /// Begins `path`. `seal`: for the secrets of tokens; nullptr: there is no access control here.
  static Result<std::unique_ptr<ConsulExport>> begin(std::string path,
                                                     GenerationStore::Frozen state,
                                                     std::shared_ptr<const Seal> seal = nullptr);
  /// About a MiB more; true when that was all. The file needs to survive no crash.
  Result<bool> step();

  std::uint64_t size() const { return size_; }
  /// No object has a larger index.
  std::uint64_t last_index() const { return last_index_; }
  /// Left out, because their secrets cannot be opened here.
  std::uint64_t tokens_left_out() const { return tokens_left_out_; }

 private:
  /// Rows below a prefix, each of which becomes a record, or more.
  struct Section {
    std::string prefix;
    void (ConsulExport::*write)(std::string_view row);
  };
  ConsulExport(std::string path, Descriptor file, GenerationStore::Frozen state,
               std::shared_ptr<const Seal> seal);
  static std::vector<Section> sections();
  const ReadRows& rows() const { return state_->snapshot.rows(); }
  bool write_rows(const Section& section);

  template <class T>
  void put(ConsulType type, const T& value);
  template <class T, ConsulType type>
  void write_record(std::string_view row);
  void write_entry(std::string_view row);
  void write_node(std::string_view row);
  void write_coordinate(std::string_view row);
  void write_tombstone(std::string_view row);
  void write_kept(std::string_view row);
  void write_token(std::string_view row);
  void write_query(std::string_view row);
  void write_auth_method(std::string_view row);
  template <class T>
  void write_access(std::string_view row);
  void write_indexes();

  const std::string path_;
  const Descriptor file_;
  std::optional<GenerationStore::Frozen> state_;
  const std::shared_ptr<const Seal> seal_;
  const std::uint64_t last_index_;
  std::vector<Section> sections_;
  std::size_t section_ = 0;
  std::string last_key_;                         ///< Rows of the section up to there are written.
  std::set<std::string, std::less<>> services_;  ///< Names, lower-case.
  std::string out_;
  std::uint64_t size_ = 0;
  std::uint64_t tokens_left_out_ = 0;
};

}  // namespace conclave::daemon
