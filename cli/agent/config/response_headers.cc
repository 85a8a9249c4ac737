#include "cli/agent/config/load_steps.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "base/core/text.h"

namespace conclave::cli {
namespace {

bool is_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           std::string_view("!#$%&'*+-.^_`|~").contains(c);
  });
}

bool is_field_value(std::string_view text) {
  return std::ranges::none_of(text, [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return (byte < 0x20 && c != '\t') || byte == 0x7f;
  });
}

/// Headers that set a response's length and encoding. Duplicating one would corrupt the response.
constexpr std::string_view framing_headers[] = {"Content-Length", "Transfer-Encoding", "Trailer",
                                                "Content-Encoding"};
/// Headers that the server sets on every response.
constexpr std::string_view own_headers[] = {"Content-Type", "Date"};

bool is_one_of(std::span<const std::string_view> names, std::string_view name) {
  return std::ranges::any_of(
      names, [&](std::string_view other) { return equal_ignoring_case(other, name); });
}

}  // namespace

Result<void> settle_response_headers(Settings& settings, TextMap& headers) {
  const std::string place = settings.place_of("http_config.response_headers");
  for (auto& [name, value] : headers) {
    if (!is_token(name)) {
      return fail(ErrorCode::bad_request,
                  fmt::format("{}: {:?} is not a valid header name", place, name));
    }
    if (is_one_of(framing_headers, name)) {
      return fail(
          ErrorCode::bad_request,
          fmt::format("{}: {} would make every response unreadable: remove it", place, name));
    }
    value = trim_spaces(value);
    if (!is_field_value(value)) {
      return fail(ErrorCode::bad_request,
                  fmt::format("{}: the value of {} must be one line without control characters, "
                              "not {:?}",
                              place, name, value));
    }
  }
  std::erase_if(headers, [&](const auto& header) {
    const bool has_own = is_one_of(own_headers, header.first);
    if (has_own) {
      settings.warn(
          fmt::format("{}: {} has no effect: every response sets its own", place, header.first));
    }
    return has_own;
  });
  return {};
}

}  // namespace conclave::cli
