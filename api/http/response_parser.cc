#include "api/http/response_parser.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/core/printable.h"
#include "base/core/text.h"

namespace conclave::api {

namespace {

/// Of all that is not body. Go takes 10 MB; ten thousand checks shall not need that much.
constexpr std::size_t head_bytes_max = std::size_t{1} << 20;
constexpr std::size_t chunk_digits_max = 16;

bool is_informational(int status) { return status / 100 == 1 && status != 101; }

std::string_view without_line_end(std::string_view line) {
  return line.ends_with('\r') ? line.substr(0, line.size() - 1) : line;
}

std::optional<std::uint64_t> parse_hexadecimal(std::string_view text) {
  std::uint64_t value = 0;
  const char* end = text.data() + text.size();
  const auto [at, error] = std::from_chars(text.data(), end, value, 16);
  if (text.empty() || text.size() > chunk_digits_max || error != std::errc{} || at != end) {
    return std::nullopt;
  }
  return value;
}

/// What a service says goes into messages, so only some of it does.
std::string quoted(std::string_view text) {
  constexpr std::size_t shown_max = 100;
  return in_quotes(text.substr(0, shown_max));
}

}  // namespace

ResponseParser::ResponseParser(std::uint64_t body_bytes_max, bool no_body,
                               std::function<Result<void>(std::string_view)> sink)
    : body_bytes_max_(body_bytes_max), no_body_(no_body), sink_(std::move(sink)) {}

ResponseParser::State ResponseParser::feed(std::string_view bytes) {
  got_some_ = got_some_ || !bytes.empty();
  std::string_view rest = bytes;
  if (!input_.empty()) rest = input_.append(bytes);
  while (reason_.empty() && part_ != Part::done && take(rest)) {
  }
  // `rest` may be a part of input_.
  input_ = std::string(rest);
  if (!reason_.empty()) return State::failed;
  // More than is kept: nobody needs the rest.
  return part_ == Part::done || response_.truncated ? State::complete : State::more;
}

ResponseParser::State ResponseParser::end() {
  if (part_ == Part::body_to_end) part_ = Part::done;
  if (part_ == Part::done) return State::complete;
  refuse("unexpected EOF");
  return State::failed;
}

/// One step; false: it needs more input.
bool ResponseParser::take(std::string_view& input) {
  const bool in_body = part_ == Part::body || part_ == Part::body_to_end || part_ == Part::chunk;
  return in_body ? take_body(input) : take_line(input);
}

bool ResponseParser::take_line(std::string_view& input) {
  const std::size_t end = input.find('\n');
  const std::size_t size = std::min(end, input.size());
  if (part_ != Part::chunk_size && part_ != Part::chunk_end) {
    if (head_bytes_ + size > head_bytes_max)
      refuse("server response headers exceeded 1048576 bytes");
  } else if (size > head_bytes_max) {
    refuse("header line too long");
  }
  if (end == std::string_view::npos || !reason_.empty()) return false;
  const std::string_view line = without_line_end(input.substr(0, end));
  input.remove_prefix(end + 1);
  switch (part_) {
    case Part::status:
      head_bytes_ += size;
      read_status(line);
      break;
    case Part::headers:
      head_bytes_ += size;
      read_header(line);
      break;
    case Part::chunk_size:
      read_chunk_size(line);
      break;
    case Part::chunk_end:
      if (!line.empty()) refuse("malformed chunked encoding");
      part_ = Part::chunk_size;
      break;
    default:  // Trailers, which nobody reads.
      head_bytes_ += size;
      if (line.empty()) part_ = Part::done;
  }
  return true;
}

bool ResponseParser::take_body(std::string_view& input) {
  if (input.empty()) return false;
  const bool bounded = part_ != Part::body_to_end;
  const std::size_t size = bounded ? std::min<std::uint64_t>(left_, input.size()) : input.size();
  keep(input.substr(0, size));
  input.remove_prefix(size);
  if (!bounded) return true;
  left_ -= size;
  if (left_ == 0) part_ = part_ == Part::chunk ? Part::chunk_end : Part::done;
  return true;
}

/// "HTTP/1.1 200 OK"; what follows the number may be missing.
void ResponseParser::read_status(std::string_view line) {
  const std::size_t blank = line.find(' ');
  const std::string_view version = line.substr(0, blank);
  if (!version.starts_with("HTTP/") || blank == std::string_view::npos) {
    return refuse("malformed HTTP response " + quoted(line));
  }
  if (version.size() != 8 || !is_digit(version[5]) || version[6] != '.' || !is_digit(version[7])) {
    return refuse("malformed HTTP version " + quoted(version));
  }
  knows_chunks_ = version >= "HTTP/1.1";
  line.remove_prefix(std::min(line.find_first_not_of(' ', blank), line.size()));
  const std::string_view code = line.substr(0, line.find(' '));
  const auto status = parse_u64(code);
  if (code.size() != 3 || !status) return refuse("malformed HTTP status code " + quoted(code));
  response_.status = static_cast<int>(*status);
  response_.reason = line.substr(std::min(code.size() + 1, line.size()));
  part_ = Part::headers;
}

void ResponseParser::read_header(std::string_view line) {
  if (line.empty()) return end_head();
  if (line.front() == ' ' || line.front() == '\t') {
    if (response_.headers.empty())
      return refuse("malformed MIME header initial line " + quoted(line));
    response_.headers.back().value.append(" ").append(trim_spaces(line));
    return;
  }
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos) return refuse("malformed MIME header line: " + quoted(line));
  response_.headers.push_back({to_lower_ascii(trim_spaces(line.substr(0, colon))),
                               std::string(trim_spaces(line.substr(colon + 1)))});
}

void ResponseParser::end_head() {
  if (!is_informational(response_.status)) return expect_body();
  // 100 Continue, 103 Early Hints: the response proper follows.
  response_ = {};
  part_ = Part::status;
}

/// RFC 9112 section 6.3, and what Go makes of it.
void ResponseParser::expect_body() {
  const int status = response_.status;
  const std::string_view coding = response_.header("transfer-encoding");
  const std::string_view length = response_.header("content-length");
  if (no_body_ || status == 101 || status == 204 || status == 304) {
    part_ = Part::done;
  } else if (!coding.empty() && knows_chunks_) {
    if (!equal_ignoring_case(coding, "chunked")) {
      return refuse("unsupported transfer encoding: " + quoted(coding));
    }
    part_ = Part::chunk_size;
  } else if (length.empty()) {
    part_ = Part::body_to_end;
  } else {
    const auto size = parse_u64(length);
    if (!size) return refuse("bad Content-Length " + quoted(length));
    left_ = *size;
    part_ = left_ == 0 ? Part::done : Part::body;
  }
}

/// "1a", "1A ;name=value".
void ResponseParser::read_chunk_size(std::string_view line) {
  const auto size = parse_hexadecimal(trim_spaces(line.substr(0, line.find(';'))));
  if (!size) return refuse("invalid byte in chunk length");
  left_ = *size;
  part_ = left_ == 0 ? Part::trailers : Part::chunk;
}

void ResponseParser::keep(std::string_view bytes) {
  if (sink_ && response_.status == 200) {
    if (const Result<void> taken = sink_(bytes); !taken) refuse(taken.error().message);
    return;
  }
  const std::uint64_t room = body_bytes_max_ - body_bytes_;
  if (bytes.size() > room) response_.truncated = true;
  bytes = bytes.substr(0, room);
  body_bytes_ += bytes.size();
  if (bytes.size() > tail_bytes_) bytes.remove_prefix(bytes.size() - tail_bytes_);
  std::string& body = response_.body.append(bytes);
  if (body.size() > tail_bytes_) body.erase(0, body.size() - tail_bytes_);
}

}  // namespace conclave::api
