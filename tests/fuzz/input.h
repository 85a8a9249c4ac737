#pragma once

/// A fuzz target is one function that takes bytes and crashes if a property does not hold
/// (CONCLAVE_ASSERT, or a sanitizer). entry.cc passes it to libFuzzer; replay_main.cc runs it on
/// the files of a corpus in every test run.

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>

namespace conclave::fuzz {

/// A target keeps nothing from one call to the next that could change a result.
using Target = void (*)(std::string_view bytes);

/// Returns the targets that are linked into this program, by name.
inline std::map<std::string_view, Target>& targets() {
  static std::map<std::string_view, Target> registered;
  return registered;
}

/// Each target calls this from the initialiser of a global, with a string literal.
inline bool register_target(std::string_view name, Target target) {
  return targets().emplace(name, target).second;
}

/// Reads decisions from the front of the bytes. After the end every number is 0 and every text
/// empty, so truncated inputs are valid too.
class Input {
 public:
  explicit Input(std::string_view bytes) : rest_(bytes) {}

  bool at_end() const { return rest_.empty(); }
  std::uint8_t byte() {
    if (rest_.empty()) return 0;
    const auto value = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    return value;
  }
  /// In [0, bound), at most 65,536 values; bound > 0.
  std::uint32_t below(std::uint32_t bound) {
    const std::uint32_t value = byte() | std::uint32_t{byte()} << 8;
    return value % bound;
  }
  /// The next `size` bytes, or what is left.
  std::string_view take(std::size_t size) {
    const std::string_view taken = rest_.substr(0, std::min(size, rest_.size()));
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::string_view rest() { return take(rest_.size()); }

 private:
  std::string_view rest_;
};

}  // namespace conclave::fuzz
