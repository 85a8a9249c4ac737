#pragma once

/// All configuration keys of Consul and Conclave, and whether they are supported. Any other key is
/// an error, because it is probably a typing mistake. A key that matters for security is either
/// implemented or refused, never ignored.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace conclave::cli {

enum class KeyClass : std::uint8_t {
  implemented,  ///< Supported.
  moot,         ///< Ignored silently: it configures something that Conclave does not have or need.
  later,        ///< Ignored with a warning: not supported yet.
  refused,      ///< An error, unless it has an empty value (false, "", [], {}, null).
};

enum class KeyType : std::uint8_t {
  boolean,
  integer,
  text,         ///< Surrounding white space is removed.
  duration,     ///< Such as "10s". A number other than 0 has no unit, and is an error.
  text_list,    ///< Files and flags append to each other. A single string is a list of one. Empty
                ///< strings, which configuration templates often leave, are dropped.
  text_map,     ///< Merged; for each key the last file takes precedence.
  definitions,  ///< service, services, check, checks, watches: the objects of all files.
  any,          ///< Any JSON, which is not checked.
};

struct KeyRule {
  std::string_view path;  ///< Dotted: "ports.http".
  KeyType type;
  KeyClass key_class;
  std::string_view why = {};  ///< For later and refused: the reason, the end of the message.
};

/// All rules, sorted by path.
std::span<const KeyRule> key_rules();

/// The rule of exactly this path, or nullptr.
const KeyRule* find_key_rule(std::string_view path);
/// True if known keys lie below this path ("ports").
bool is_key_group(std::string_view path);

/// The known path that is most similar to an unknown one: a sibling with only a few different
/// letters, else the same last name in another group, else the most similar sibling. Never empty.
std::string nearest_key(std::string_view unknown_path);

}  // namespace conclave::cli
