#pragma once

/// Multi-line text, as in shells:
///
///   body = <<-END
///     first line
///     second line
///     END

#include <cstddef>
#include <string>
#include <string_view>

namespace conclave::api::hcl {

struct Heredoc {
  std::size_t size = 0;        ///< Bytes of the whole construct without its last line end.
  std::string text;            ///< Its lines, with their line ends.
  std::string_view problem;    ///< What is wrong with it, or "".
  std::size_t problem_at = 0;  ///< Offset of the problem.
};

/// Reads the heredoc that `text` begins with (`<<`). Lines end in \n. It ends at the line that
/// holds only the anchor and white space. With `<<-` the white space before that anchor is removed
/// from all lines, provided that all begin with it.
Heredoc read_heredoc(std::string_view text);

}  // namespace conclave::api::hcl
