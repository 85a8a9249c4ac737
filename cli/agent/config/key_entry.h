#pragma once

/// The table of all configuration keys: type, default, meaning, and whether it is supported. The
/// rules of the loader (cli/agent/config/keys.h) and the tables in docs/configuration.md are made
/// from it.

#include <span>
#include <string_view>

#include "cli/agent/config/keys.h"

namespace conclave::cli {

struct KeyEntry {
  std::string_view path;  ///< Dotted: "ports.http".
  KeyType type;
  KeyClass key_class;
  std::string_view fallback;  ///< The default as JSON; "" if there is none or if it depends.
  std::string_view meaning;   ///< What it does here, or else in Consul.
  std::string_view why = {};  ///< For later and refused: why it is not supported.
};

/// The keys of one subject, sorted by path.
struct KeySubject {
  std::string_view title;
  std::span<const KeyEntry> entries;
};

/// All subjects, in the order of the documentation.
std::span<const KeySubject> key_subjects();

}  // namespace conclave::cli
