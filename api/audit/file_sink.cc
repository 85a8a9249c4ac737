#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "api/audit/sink.h"
#include "base/core/text.h"
#include "base/run/clock.h"
#include "base/run/file.h"

namespace conclave::api {
namespace {

/// Length of the name before its last dot, where the timestamp is inserted.
std::size_t stem_size(std::string_view name) {
  const std::size_t dot = name.rfind('.');
  return dot == std::string_view::npos || dot == 0 ? name.size() : dot;
}

class FileSink final : public AuditSink {
 public:
  explicit FileSink(const AuditSinkOptions& options) : options_(options) {
    const std::size_t slash = options.path.rfind('/');
    directory_ = slash == std::string::npos ? "." : options.path.substr(0, slash + 1);
    name_ = slash == std::string::npos ? options.path : options.path.substr(slash + 1);
  }

  Result<void> begin_file() {
    const Nanos now = system_clock().wall_now();
    std::string path = directory_ + "/" + audit_file_name(name_, now);
    constexpr int flags = O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_NOFOLLOW;
    CONCLAVE_TRY_ASSIGN(Descriptor file, open_file(path, flags, options_.mode));
    // Set the mode explicitly, so that the umask does not affect it.
    if (::fchmod(file.get(), options_.mode) != 0) {
      return fail_errno("set the mode of", path, errno);
    }
    file_ = std::move(file);
    path_ = std::move(path);
    begun_ = now;
    size_ = 0;
    return remove_old();
  }

  Result<void> write(std::string_view lines) override {
    if (is_over(lines.size())) CONCLAVE_TRY(begin_file());
    if (auto written = write_all(file_.get(), lines, path_); !written) {
      // Undo the partial write, because the caller retries the whole batch.
      if (::ftruncate(file_.get(), static_cast<off_t>(size_)) != 0) file_.close();
      return written;
    }
    size_ += lines.size();
    return {};
  }

 private:
  bool is_over(std::size_t more) const {
    if (!file_) return true;
    if (size_ == 0) return false;
    const Nanos age = system_clock().wall_now() - begun_;
    return (options_.rotate_bytes != 0 && size_ + more > options_.rotate_bytes) ||
           (options_.rotate_duration > Nanos{} && age >= options_.rotate_duration);
  }

  Result<void> remove_old() {
    if (options_.rotate_max_files == 0) return {};
    CONCLAVE_TRY_ASSIGN(const std::vector<std::string> files, list_directory(directory_));
    std::vector<std::pair<Nanos, std::string>> old;
    for (const std::string& file : files) {
      const Nanos begun = audit_file_begun(name_, file);
      if (begun > Nanos{} && begun < begun_) old.emplace_back(begun, file);
    }
    std::ranges::sort(old);
    const auto kept =
        static_cast<std::size_t>(std::max<std::int64_t>(options_.rotate_max_files, 0));
    const std::size_t surplus = old.size() > kept ? old.size() - kept : 0;
    for (std::size_t n = 0; n < surplus; ++n) {
      CONCLAVE_TRY(remove_file(directory_ + "/" + old[n].second));
    }
    return {};
  }

  const AuditSinkOptions options_;
  std::string directory_;
  std::string name_;
  Descriptor file_;
  std::string path_;
  Nanos begun_{};  ///< Unix time.
  std::uint64_t size_ = 0;
};

}  // namespace

std::string audit_file_name(std::string_view name, Nanos begun) {
  const std::size_t stem = stem_size(name);
  std::string file(name.substr(0, stem));
  file.append(1, '-').append(std::to_string(begun.count())).append(name.substr(stem));
  return file;
}

Nanos audit_file_begun(std::string_view name, std::string_view file) {
  const std::size_t stem = stem_size(name);
  const std::string_view extension = name.substr(stem);
  const std::size_t around = stem + 1 + extension.size();
  if (file.size() <= around || !file.starts_with(name.substr(0, stem)) || file[stem] != '-' ||
      !file.ends_with(extension)) {
    return Nanos{};
  }
  return Nanos(parse_i64(file.substr(stem + 1, file.size() - around)).value_or(0));
}

Result<std::unique_ptr<AuditSink>> open_file_sink(const AuditSinkOptions& options) {
  const std::size_t slash = options.path.rfind('/');
  if (slash != std::string::npos && slash > 0) {
    CONCLAVE_TRY(make_directories(options.path.substr(0, slash)));
  }
  auto sink = std::make_unique<FileSink>(options);
  CONCLAVE_TRY(sink->begin_file());
  return sink;
}

}  // namespace conclave::api
