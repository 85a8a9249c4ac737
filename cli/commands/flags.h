#pragma once

/// Flags as Consul's users write them: one dash or two, `-x=v` or `-x v`, booleans without a value.
/// They are normalised here and parsed by CLI11.

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace conclave::cli {

struct FlagSpec {
  std::string name;      ///< Without dashes.
  bool boolean = false;  ///< Takes no value except =true and =false.
  std::string help = {};
  /// The dispatcher prints this if the flag is absent or empty; "" makes the flag optional. Both
  /// messages may contain the placeholders of ArgumentCount.
  std::string_view if_missing = {};
  std::vector<std::string_view> choices = {};  ///< The valid values; empty allows all.
  std::string_view if_invalid = {};  ///< Printed for a {value} that is not among the choices.
};

/// Declares the output formats `pretty` and `json`. See Invocation::wants_json().
FlagSpec format_flag(std::string_view if_invalid = "Unknown format: {value}; use pretty or json",
                     std::string help = "pretty or json [pretty]");

struct FlagValue {
  std::string name;
  std::string value;  ///< "true" or "false" for booleans.
};

class ParsedFlags {
 public:
  ParsedFlags(std::vector<FlagValue> values, std::vector<std::string> positionals, bool help)
      : values_(std::move(values)), positionals_(std::move(positionals)), help_(help) {}

  /// All, in the order given.
  const std::vector<FlagValue>& values() const { return values_; }
  const std::vector<std::string>& positionals() const { return positionals_; }
  bool help() const { return help_; }

  bool is_on(std::string_view name) const;
  /// The last value given.
  std::optional<std::string> value(std::string_view name) const;
  /// The last value given, or "".
  std::string text(std::string_view name) const { return value(name).value_or(""); }
  /// All values given, of a flag that may be repeated.
  std::vector<std::string> all(std::string_view name) const;

 private:
  std::vector<FlagValue> values_;
  std::vector<std::string> positionals_;
  bool help_;
};

/// Errors are worded as in Go's flag package, `flag provided but not defined: -x` or `flag needs an
/// argument: -x`, followed by the nearest known flag. As in Go, parsing stops at the first word
/// that is neither a flag nor the value of one, or at `--`.
Result<ParsedFlags> parse_flags(std::span<const FlagSpec> specs,
                                const std::vector<std::string>& arguments);

/// The list of flags for a help text.
std::string describe_flags(std::span<const FlagSpec> specs);

}  // namespace conclave::cli
