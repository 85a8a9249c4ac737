#pragma once

/// The trail of a key: where its latest changes are in the changes table. Its row carries it, and
/// each write adds to it. A full trail also goes into the index of changes (changes.h), and the
/// next write begins a new one. So any version of a key is one search in the index and one change
/// away.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace conclave::daemon {

/// Where a change is.
struct ChangePlace {
  std::uint64_t revision = 0;
  std::uint32_t sub_index = 0;
};

class VersionChain {
 public:
  /// Longer ones make rows larger, shorter ones the index.
  static constexpr std::size_t length_max = 8;

  /// `bytes`: for each change, oldest first, two varints: how much later than the one before its
  /// revision is, and its sub-index.
  explicit VersionChain(std::string_view bytes) : bytes_(bytes) {}

  bool is_full() const;
  /// Whether it has every change that came after that revision.
  bool reaches_back_to(std::uint64_t revision) const;
  std::optional<ChangePlace> first_after(std::uint64_t revision) const;
  /// The bytes of the trail after one more change.
  std::string with(ChangePlace change) const;

 private:
  std::string_view bytes_;
};

}  // namespace conclave::daemon
