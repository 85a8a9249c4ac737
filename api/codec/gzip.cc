#include "api/codec/gzip.h"

#include <zlib.h>
#include <array>

#include "base/core/assert.h"

namespace conclave::api {
namespace {

/// The largest window; adding 16 selects the gzip header.
constexpr int gzip_window_bits = 15 + 16;
constexpr int gzip_memory_level = 8;

void set_input(z_stream& stream, std::string_view bytes) {
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
}

}  // namespace

GzipWriter::GzipWriter(Compression compression) : stream_(std::make_unique<z_stream>()) {
  const int level = compression == Compression::fast ? Z_BEST_SPEED : Z_NO_COMPRESSION;
  const int code = ::deflateInit2(stream_.get(), level, Z_DEFLATED, gzip_window_bits,
                                  gzip_memory_level, Z_DEFAULT_STRATEGY);
  CONCLAVE_ASSERT_WHY(code == Z_OK, "out of memory");
}

GzipWriter::~GzipWriter() { ::deflateEnd(stream_.get()); }

std::string GzipWriter::append(std::string_view bytes) { return deflate(bytes, Z_NO_FLUSH); }

std::string GzipWriter::end() { return deflate({}, Z_FINISH); }

std::string GzipWriter::deflate(std::string_view bytes, int flush) {
  set_input(*stream_, bytes);
  std::string out;
  std::array<char, 16 << 10> buffer{};
  do {
    stream_->next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream_->avail_out = static_cast<uInt>(buffer.size());
    const int code = ::deflate(stream_.get(), flush);
    CONCLAVE_ASSERT(code != Z_STREAM_ERROR);
    out.append(buffer.data(), buffer.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
  return out;
}

GzipReader::GzipReader() : stream_(std::make_unique<z_stream>()) {
  const int code = ::inflateInit2(stream_.get(), gzip_window_bits);
  CONCLAVE_ASSERT_WHY(code == Z_OK, "out of memory");
}

GzipReader::~GzipReader() { ::inflateEnd(stream_.get()); }

std::optional<std::string> GzipReader::read(std::string_view& input, std::size_t bytes_max) {
  set_input(*stream_, input);
  std::string out(bytes_max, '\0');
  stream_->next_out = reinterpret_cast<Bytef*>(out.data());
  stream_->avail_out = static_cast<uInt>(out.size());
  const int code = ::inflate(stream_.get(), Z_NO_FLUSH);
  if (code != Z_OK && code != Z_STREAM_END && code != Z_BUF_ERROR) return std::nullopt;
  has_ended_ = code == Z_STREAM_END;
  input.remove_prefix(input.size() - stream_->avail_in);
  out.resize(out.size() - stream_->avail_out);
  return out;
}

std::string gzip(std::string_view bytes) {
  GzipWriter writer;
  std::string out = writer.append(bytes);
  return out += writer.end();
}

}  // namespace conclave::api
