#include "daemon/core/snapshot/snapshot_output.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/core/text.h"
#include "daemon/core/store/write_out.h"

namespace conclave::daemon {
namespace {

constexpr std::size_t piece_bytes = 1 << 20;

}  // namespace

Result<std::unique_ptr<SnapshotOutput>> SnapshotOutput::begin(std::string path,
                                                              SnapshotHeader header) {
  CONCLAVE_TRY_ASSIGN(Descriptor file, open_file(path, O_WRONLY | O_CREAT | O_TRUNC));
  return std::unique_ptr<SnapshotOutput>(
      new SnapshotOutput(std::move(path), std::move(file), std::move(header)));
}

SnapshotOutput::SnapshotOutput(std::string path, Descriptor file, SnapshotHeader header)
    : path_(std::move(path)),
      file_(std::move(file)),
      header_(std::move(header)),
      out_(encode_snapshot_header(header_)) {}

SnapshotOutput::~SnapshotOutput() {
  if (id_.empty()) ::unlink(path_.c_str());
}

bool SnapshotOutput::add(std::string_view key, std::string_view row) {
  append_row(block_, key, row);
  if (block_.size() >= block_bytes) end_block();
  return out_.size() < piece_bytes;
}

void SnapshotOutput::end_block() {
  if (block_.empty()) return;
  append_block(out_, next_block_++, block_);
  block_.clear();
}

Result<void> SnapshotOutput::write_piece() {
  CONCLAVE_TRY(write_all(file_.get(), out_, path_));
  digest_.add(out_);
  const std::uint64_t from = size_;
  size_ += out_.size();
  out_.clear();
  return write_out(file_.get(), from, size_, path_);
}

Result<void> SnapshotOutput::finish() {
  end_block();
  append_trailer(out_, next_block_, header_.rows, header_.state_hash);
  CONCLAVE_TRY(write_piece());
  if (::fsync(file_.get()) != 0) return fail_errno("sync", path_, errno);
  id_ = encode_hex(digest_.finish());
  return {};
}

}  // namespace conclave::daemon
