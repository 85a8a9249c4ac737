#include "daemon/request/spool.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

namespace conclave::daemon {

SpoolFile::SpoolFile(Descriptor file, const SpoolOptions& options,
                     std::shared_ptr<std::atomic<std::uint64_t>> used)
    : file_(std::move(file)), options_(options), used_(std::move(used)) {}

SpoolFile::~SpoolFile() { used_->fetch_sub(size_, std::memory_order_relaxed); }

Result<void> SpoolFile::append(std::string_view bytes) {
  const std::uint64_t others = used_->fetch_add(bytes.size(), std::memory_order_relaxed);
  size_ += bytes.size();
  if (others + bytes.size() > options_.bytes_max) {
    return fail(ErrorCode::unavailable,
                fmt::format("The {} MiB of spool space for large responses is full: try again "
                            "later, or request less data",
                            options_.bytes_max >> 20));
  }
  CONCLAVE_TRY_ASSIGN(const std::uint64_t free_bytes, free_disk_bytes(options_.directory));
  if (free_bytes < options_.free_bytes_min + bytes.size()) {
    return fail(
        ErrorCode::unavailable,
        fmt::format("{} has too little free disk space for a list of this size: request less data",
                    options_.directory));
  }
  return write_all(file_.get(), bytes, options_.directory);
}

Result<void> SpoolFile::overwrite(std::uint64_t offset, std::string_view bytes) {
  const ssize_t written =
      ::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
  if (written == std::ssize(bytes)) return {};
  return fail_errno("write", "a list in " + options_.directory, written < 0 ? errno : EIO);
}

Result<std::string> SpoolFile::read(std::uint64_t offset, std::size_t bytes_max) const {
  std::string bytes(std::min<std::uint64_t>(bytes_max, size_ - std::min(offset, size_)), '\0');
  const std::string name = "a list in " + options_.directory;
  CONCLAVE_TRY_ASSIGN(const std::size_t got, read_at(file_.get(), bytes, offset, name));
  if (got < bytes.size()) return fail_errno("read", name, EIO);
  return bytes;
}

Result<std::shared_ptr<SpoolFile>> Spool::create() {
  std::string path = options_.directory + "/list-XXXXXX";
  Descriptor file(::mkostemp(path.data(), O_CLOEXEC));
  if (!file) return fail_errno("create a file in", options_.directory, errno);
  if (::unlink(path.c_str()) != 0) return fail_errno("remove", path, errno);
  return std::make_shared<SpoolFile>(std::move(file), options_, used_);
}

}  // namespace conclave::daemon
