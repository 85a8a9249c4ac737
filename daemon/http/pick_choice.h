#pragma once

/// Which instance of a service a client gets (pick.cc). Pure, but for the random numbers and the
/// memory that are passed in.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/core/rng.h"

namespace conclave::daemon {

enum class PickBy : std::uint8_t {
  random,        ///< All equally often.
  weighted,      ///< As often as their weights say.
  round_robin,   ///< One after another, in the order of their names.
  least_recent,  ///< The one that was picked the longest time ago: new ones first.
  hash,          ///< The same for the same key.
};
/// `random`, `weighted`, `round-robin`, `least-recent` or `hash`.
std::optional<PickBy> pick_by(std::string_view name);

struct PickOptions {
  PickBy by = PickBy::random;
  std::string key;  ///< For `hash`.
  /// For `hash`: no instance gets more than this multiple of what an equal share would be; another
  /// one then gets the key. 0 = no limit, otherwise at least 1.
  double bound = 0;
};

struct PickCandidate {
  std::string name;  ///< Tells it from the others, and stays the same.
  std::uint64_t weight = 1;
};

/// Earlier picks among the same instances.
struct PickMemory {
  struct Instance {
    std::uint64_t barrier = 0;  ///< When it was last picked; 0 = never.
    std::uint64_t picks = 0;    ///< Lately.
  };
  std::string last;
  std::uint64_t barrier = 0;
  std::map<std::string, Instance, std::less<>> instances;
};

/// What a server remembers of its picks: a little, for some time. When it gets too much, it begins
/// anew, which disturbs no more than a restart.
class PickMemories {
 public:
  /// `list`: what tells the instances apart from others that are picked from.
  PickMemory& of(std::string_view list);

 private:
  static constexpr std::size_t lists_max = 1000;
  static constexpr std::size_t instances_max = 100'000;
  std::map<std::uint64_t, PickMemory> lists_;  ///< By hash.
};

/// The position of one of them. Requires at least one.
///
/// With `hash`, a key goes to the instance whose hash with the key is highest (rendezvous hashing,
/// Thaler and Ravishankar 1998), so a change of one instance moves only the keys that it had or
/// gets. Weights count. With a bound it is the highest of those that have room (Mirrokni, Thorup
/// and Zadimoghaddam 2018).
std::size_t pick_one(const PickOptions& wish, std::span<const PickCandidate> candidates,
                     PickMemory& memory, Rng& rng);

}  // namespace conclave::daemon
