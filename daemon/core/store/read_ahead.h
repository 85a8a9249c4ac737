#pragma once

/// Read-ahead for long reads of a state that is not in the page cache. The kernel's own is off for
/// the state's map, because it would read megabytes for each row that a point read needs. This
/// class turns to reading ahead only when one transaction keeps waiting for the disk. One thread.

#include <cstddef>
#include <cstdint>
#include <unordered_set>

namespace conclave::daemon {

class ReadAhead {
 public:
  /// Call it with each place in the map that the transaction reads.
  void note(const void* place) {
    const std::uintptr_t page = reinterpret_cast<std::uintptr_t>(place) / page_bytes;
    if (page != last_page_) enter(page);
  }

 private:
  static constexpr std::size_t page_bytes = 4096;

  void enter(std::uintptr_t page);

  std::uintptr_t last_page_ = 0;
  std::uint64_t pages_ = 0;
  long faults_ = -1;  ///< The thread's major faults at the first check.
  bool is_cold_ = false;
  std::unordered_set<std::uintptr_t> requested_;  ///< Windows of the map, by number.
};

}  // namespace conclave::daemon
