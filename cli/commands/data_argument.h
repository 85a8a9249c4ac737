#pragma once

/// Arguments that carry data: the text itself, `@file`, or `-` for standard input.

#include <string>

#include "api/codec/reader.h"
#include "api/formats/hcl/document.h"
#include "base/core/result.h"
#include "cli/commands/command.h"

namespace conclave::cli {

/// Far more than any value, task or definition that a server accepts.
inline constexpr std::size_t data_argument_bytes_max = std::size_t{16} << 20;

Result<std::string> read_data_argument(const std::string& word, Terminal& terminal,
                                       std::size_t bytes_max = data_argument_bytes_max);

/// Returns the first argument without a leading slash, or "" if there is none.
std::string key_argument(const Invocation& call);

/// A file, or standard input for "-". Fails with ErrorCode::too_large beyond `bytes_max`.
Result<std::string> read_file_or_input(const std::string& name, Terminal& terminal,
                                       std::size_t bytes_max = data_argument_bytes_max);

/// Decodes a JSON document that somebody saved. Errors name line and column, and the likely
/// encoding of a file that is not UTF-8.
template <class T>
Result<T> decode_file(const std::string& text) {
  CONCLAVE_TRY_ASSIGN(const auto json, api::hcl::parse_document(text, api::hcl::Format::json));
  T out{};
  CONCLAVE_TRY(api::read_json(json, out));
  return out;
}

}  // namespace conclave::cli
