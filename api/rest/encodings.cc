#include "api/rest/encodings.h"

#include <zlib.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "api/codec/indent.h"
#include "base/core/text.h"

namespace conclave::api {

namespace {

/// Twice the window's bits select zlib's gzip wrapping.
constexpr int gzip_window_bits = 15 + 16;
constexpr int memory_level = 8;

/// "q=0", "q=0.0", ...: not wanted at all.
bool is_refused(std::string_view parameters) {
  const std::size_t q = parameters.find("q=0");
  if (q == std::string_view::npos) return false;
  const std::string_view rest = parameters.substr(q + 3);
  return rest.find_first_of("123456789") == std::string_view::npos;
}

class Indent {
 public:
  std::string append(const std::string& piece) {
    std::string out;
    out.reserve(piece.size() * 2);
    indenter_.append(piece, out);
    return out;
  }
  std::string end() {
    std::string out;
    indenter_.end(out);
    return out;
  }

 private:
  JsonIndenter indenter_;
};

/// If zlib has no memory, there is no output at all, not even an end.
class Gzip {
 public:
  Gzip()
      : works_(deflateInit2(&stream_, Z_BEST_SPEED, Z_DEFLATED, gzip_window_bits, memory_level,
                            Z_DEFAULT_STRATEGY) == Z_OK) {}
  ~Gzip() {
    if (works_) deflateEnd(&stream_);
  }
  Gzip(const Gzip&) = delete;
  Gzip& operator=(const Gzip&) = delete;

  std::string append(std::string_view bytes) { return deflate(bytes, Z_NO_FLUSH); }
  std::string end() { return deflate({}, Z_FINISH); }

 private:
  std::string deflate(std::string_view bytes, int flush) {
    std::string out;
    if (!works_) return out;
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
    stream_.avail_in = static_cast<uInt>(bytes.size());
    std::array<Bytef, 16 * 1024> buffer{};
    do {
      stream_.next_out = buffer.data();
      stream_.avail_out = static_cast<uInt>(buffer.size());
      ::deflate(&stream_, flush);
      out.append(reinterpret_cast<const char*>(buffer.data()), buffer.size() - stream_.avail_out);
    } while (stream_.avail_out == 0);
    return out;
  }

  z_stream stream_{};
  const bool works_;
};

/// A body seen through a Form: append(piece) and end() give what is ready.
template <class Form>
class FormedBody final : public BodyStream {
 public:
  explicit FormedBody(std::unique_ptr<BodyStream> body) : body_(std::move(body)) {}

  Task<Result<std::string>> next() override {
    std::string out;
    while (out.empty() && !ended_) {
      const Result<std::string> piece = co_await body_->next();
      if (!piece) co_return piece;
      ended_ = piece->empty();
      out = ended_ ? form_.end() : form_.append(*piece);
    }
    co_return out;
  }
  std::optional<std::uint64_t> length() const override { return std::nullopt; }
  void client_gone() override { body_->client_gone(); }

 private:
  std::unique_ptr<BodyStream> body_;
  Form form_;
  bool ended_ = false;
};

}  // namespace

bool accepts_gzip(std::string_view accept_encoding) {
  while (!accept_encoding.empty()) {
    const std::size_t comma = accept_encoding.find(',');
    const std::string_view item = accept_encoding.substr(0, comma);
    accept_encoding.remove_prefix(comma == std::string_view::npos ? accept_encoding.size()
                                                                  : comma + 1);
    const std::size_t semicolon = item.find(';');
    if (!equal_ignoring_case(trim_spaces(item.substr(0, semicolon)), "gzip")) continue;
    return semicolon == std::string_view::npos || !is_refused(item.substr(semicolon));
  }
  return false;
}

std::optional<std::string> gzip(std::string_view bytes) {
  z_stream stream{};
  if (deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, gzip_window_bits, memory_level,
                   Z_DEFAULT_STRATEGY) != Z_OK) {
    return std::nullopt;
  }
  std::string out(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  const int done = deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  if (done != Z_STREAM_END) return std::nullopt;
  return out;
}

std::unique_ptr<BodyStream> indent_stream(std::unique_ptr<BodyStream> body) {
  return std::make_unique<FormedBody<Indent>>(std::move(body));
}

std::unique_ptr<BodyStream> gzip_stream(std::unique_ptr<BodyStream> body) {
  return std::make_unique<FormedBody<Gzip>>(std::move(body));
}

}  // namespace conclave::api
