#pragma once

/// Streaming gzip compression and decompression, using zlib.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct z_stream_s;

namespace conclave::api {

enum class Compression : std::uint8_t { fast, none };

class GzipWriter {
 public:
  explicit GzipWriter(Compression compression = Compression::fast);
  ~GzipWriter();

  /// Both methods return the output that is ready, which may be empty.
  std::string append(std::string_view bytes);
  std::string end();

 private:
  std::string deflate(std::string_view bytes, int flush);

  const std::unique_ptr<z_stream_s> stream_;
};

class GzipReader {
 public:
  GzipReader();
  ~GzipReader();

  /// Consumes bytes from `input` and returns up to `bytes_max` bytes of output. Call again while
  /// input remains or the output had the maximum size. Returns nullopt for corrupt input.
  std::optional<std::string> read(std::string_view& input, std::size_t bytes_max);
  bool has_ended() const { return has_ended_; }

 private:
  const std::unique_ptr<z_stream_s> stream_;
  bool has_ended_ = false;
};

std::string gzip(std::string_view bytes);

}  // namespace conclave::api
