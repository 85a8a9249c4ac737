#pragma once

/// A disk that may lose power after recorded operations. Synced data survives. Of unsynced data,
/// each 4 KiB block survives in some version or not at all, and changes of a directory survive up
/// to some point.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/core/rng.h"
#include "tests/simulation/crash/recorder.h"

namespace conclave::crash {

class DiskModel {
 public:
  void apply(const Operation& operation);
  /// Writes the files into the empty `directory` as they may be after a power cut now.
  void build_image(const std::string& directory, Rng& rng) const;

 private:
  static constexpr std::size_t block_bytes = 4096;

  struct File {
    std::string durable;
    std::string current;
    /// Block number -> its contents after each write since the last sync.
    std::map<std::size_t, std::vector<std::string>> versions;
  };
  struct NameChange {
    std::string removed;  ///< "" = none.
    std::string added;    ///< "" = none.
    std::uint64_t file = 0;
  };
  using Names = std::map<std::string, std::uint64_t>;

  void write(File& file, std::uint64_t at, std::string_view bytes);
  void change_names(NameChange change);
  static void carry_out(Names& names, const NameChange& change);
  static std::string directory_of(const std::string& path);
  static void write_after_power_cut(const File& file, const std::string& path, Rng& rng);

  std::map<std::uint64_t, File> files_;
  Names names_;
  Names durable_names_;
  std::map<std::string, std::vector<NameChange>> unsynced_;  ///< By directory, in order.
};

}  // namespace conclave::crash
