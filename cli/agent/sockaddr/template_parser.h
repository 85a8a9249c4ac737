#pragma once

/// Parses address templates: text with pipelines in double braces, a subset of Go's text/template
/// with functions, pipes, parentheses, the dot, strings, integers, comments and the trimming {{-
/// -}}, but without control words, variables and fields.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/core/result.h"

namespace conclave::cli::sockaddr {

constexpr std::size_t template_bytes_max = 4096;
constexpr std::size_t template_depth_max = 16;  ///< Nested parentheses.

struct Term;

/// A function with its arguments, or a single term if `function` is "".
struct Command {
  std::string function;
  std::vector<Term> terms;
  std::size_t at = 1;  ///< Position in the template, counted from 1.
};

/// The result of each command is the last argument of the next.
using Pipeline = std::vector<Command>;

struct Dot {};  ///< All interfaces.

struct Term {
  std::variant<Dot, std::int64_t, std::string, Pipeline> value;
};

/// Literal text, or a pipeline.
using Piece = std::variant<std::string, Pipeline>;

/// Errors begin with the position, "character 14: ".
Result<std::vector<Piece>> parse_template(std::string_view text);

/// "character 14: <message>".
std::unexpected<Error> fail_at_character(std::size_t at, std::string_view message);

}  // namespace conclave::cli::sockaddr
