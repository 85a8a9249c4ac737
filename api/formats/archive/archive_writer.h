#pragma once

/// Writes a snapshot archive: a gzip-compressed tar of meta.json, state.bin and SHA256SUMS, piece
/// by piece, reading the state from its file on demand. Reads of that file block; one thread at a
/// time.

#include <cstdint>
#include <memory>
#include <string>

#include "api/codec/gzip.h"
#include "api/formats/archive/meta.h"
#include "base/core/hash.h"
#include "base/core/result.h"
#include "base/run/file.h"

namespace conclave::api {

class ArchiveWriter {
 public:
  /// `state`: a file of meta.size bytes.
  ArchiveWriter(ArchiveMeta meta, Descriptor state, std::int64_t unix_seconds,
                Compression compression = Compression::fast);
  ArchiveWriter(const ArchiveWriter&) = delete;
  ArchiveWriter& operator=(const ArchiveWriter&) = delete;

  /// The next bytes of the archive; empty at the end.
  Result<std::string> next();
  std::uint64_t state_bytes_read() const { return state_at_; }

 private:
  enum class Part : std::uint8_t { head, state, tail, done };
  Result<std::string> read_state();
  std::string end_of_tar();
  std::string compress(std::string_view bytes, bool last);

  const ArchiveMeta meta_;
  const std::string meta_json_;
  const Descriptor state_;
  const std::int64_t unix_seconds_;
  GzipWriter gzip_;
  Sha256 state_digest_;
  std::uint64_t state_at_ = 0;
  Part part_ = Part::head;
};

}  // namespace conclave::api
