#include "base/run/file.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <system_error>

#include "base/run/draft_file.h"

namespace conclave {
namespace {

std::string_view advice(int error) {
  switch (error) {
    case ENOENT:
      return "check that the path is correct and its directory exists";
    case EACCES:
    case EPERM:
      return "check its owner and permissions";
    case ENOSPC:
    case EDQUOT:
      return "free some disk space or raise the quota";
    case EROFS:
      return "the file system is mounted read-only";
    case EMFILE:
    case ENFILE:
      return "raise the open file limit (ulimit -n)";
    case ENOTDIR:
      return "a part of the path is a file, not a directory";
    case EISDIR:
      return "it is a directory; specify a file";
    case EIO:
      return "the disk reported an I/O error; check the kernel log";
    default:
      return {};
  }
}

ErrorCode code_of(int error) {
  if (error == ENOENT) return ErrorCode::not_found;
  if (error == EEXIST) return ErrorCode::exists;
  return ErrorCode::io;
}

std::string parent_of(const std::string& path) {
  const std::size_t slash = path.find_last_of('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

/// Set by give_files_to_owner_of().
struct Ownership {
  std::string below;  ///< "" = files keep the owner that created them.
  uid_t user = 0;
  gid_t group = 0;
  bool covers(const std::string& path) const { return !below.empty() && path.starts_with(below); }
  /// Without CAP_CHOWN, as in some containers, files keep their owner.
  Result<void> give(const std::string& path, const Descriptor& made) const {
    if (::fchown(made.get(), user, group) == 0 || errno == EPERM) return {};
    return fail_errno("change the owner of", path, errno);
  }
};
Ownership ownership;

Descriptor open_whatever_interrupts(const std::string& path, int flags, mode_t mode) {
  for (;;) {
    Descriptor file(::open(path.c_str(), flags | O_CLOEXEC, mode));
    if (file || errno != EINTR) return file;
  }
}

}  // namespace

void Descriptor::close() {
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
}

std::unexpected<Error> fail_errno(std::string_view doing, std::string_view path, int error) {
  std::string message =
      std::string(doing) + " " + std::string(path) + ": " + std::generic_category().message(error);
  if (const std::string_view what_to_do = advice(error); !what_to_do.empty()) {
    message.append("; ").append(what_to_do);
  }
  return fail(code_of(error), std::move(message));
}

void give_files_to_owner_of(const std::string& directory) {
  ownership = {};
  struct stat owner{};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &owner) != 0 || owner.st_uid == 0) return;
  ownership = {.below = directory + "/", .user = owner.st_uid, .group = owner.st_gid};
}

Result<Descriptor> open_file(const std::string& path, int flags, mode_t mode) {
  if ((flags & O_CREAT) != 0 && ownership.covers(path)) {
    // Only new files get another owner, because an existing link could lead to any file.
    Descriptor made = open_whatever_interrupts(path, flags | O_EXCL, mode);
    if (made) {
      CONCLAVE_TRY(ownership.give(path, made));
      return made;
    }
  }
  Descriptor file = open_whatever_interrupts(path, flags, mode);
  if (!file) return fail_errno("open", path, errno);
  return file;
}

Result<std::string> read_file(const std::string& path, std::size_t limit) {
  CONCLAVE_TRY_ASSIGN(const Descriptor file, open_file(path, O_RDONLY));
  std::string bytes;
  char block[std::size_t{64} * 1024];
  for (;;) {
    const ssize_t got = ::read(file.get(), block, sizeof block);
    if (got == 0) return bytes;
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return fail_errno("read", path, errno);
    bytes.append(block, static_cast<std::size_t>(got));
    if (bytes.size() > limit) {
      return fail(ErrorCode::too_large, "read " + path + ": it is larger than the " +
                                            std::to_string(limit) + " bytes allowed here");
    }
  }
}

Result<std::size_t> read_at(int fd, std::span<char> into, std::uint64_t offset,
                            std::string_view path) {
  std::size_t done = 0;
  while (done < into.size()) {
    const ssize_t got =
        ::pread(fd, into.data() + done, into.size() - done, static_cast<off_t>(offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return fail_errno("read", path, errno);
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  return done;
}

Result<void> write_all(int fd, std::string_view bytes, const std::string& path) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(fd, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return fail_errno("write", path, errno);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

Result<void> write_file_atomically(const std::string& path, std::string_view bytes, mode_t mode) {
  CONCLAVE_TRY_ASSIGN(DraftFile draft, DraftFile::open(path + ".tmp", mode));
  CONCLAVE_TRY(draft.write(bytes));
  CONCLAVE_TRY(draft.publish(path));
  return sync_directory(parent_of(path));
}

Result<void> remove_file(const std::string& path) {
  if (::unlink(path.c_str()) != 0) {
    if (errno == ENOENT) return {};
    return fail_errno("remove", path, errno);
  }
  return sync_directory(parent_of(path));
}

Result<void> make_directories(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) == 0) {
    if (S_ISDIR(status.st_mode)) return {};
    return fail_errno("create directory", path, ENOTDIR);
  }
  const std::string parent = parent_of(path);
  if (parent != path) CONCLAVE_TRY(make_directories(parent));
  if (::mkdir(path.c_str(), 0700) != 0) {
    if (errno == EEXIST) return {};
    return fail_errno("create directory", path, errno);
  }
  if (ownership.covers(path)) {
    CONCLAVE_TRY_ASSIGN(const Descriptor made, open_file(path, O_RDONLY | O_DIRECTORY));
    CONCLAVE_TRY(ownership.give(path, made));
  }
  return sync_directory(parent);
}

Result<void> sync_directory(const std::string& path) {
  CONCLAVE_TRY_ASSIGN(const Descriptor directory, open_file(path, O_RDONLY | O_DIRECTORY));
  if (::fsync(directory.get()) != 0) return fail_errno("fsync directory", path, errno);
  return {};
}

Result<std::vector<std::string>> list_directory(const std::string& path) {
  struct Close {
    void operator()(DIR* directory) const { ::closedir(directory); }
  };
  const std::unique_ptr<DIR, Close> directory(::opendir(path.c_str()));
  if (!directory) return fail_errno("list directory", path, errno);
  std::vector<std::string> names;
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(directory.get());
    if (entry == nullptr) break;
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  if (errno != 0) return fail_errno("list directory", path, errno);
  std::ranges::sort(names);
  return names;
}

bool path_exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

Result<Descriptor> lock_file(const std::string& path) {
  CONCLAVE_TRY_ASSIGN(Descriptor file, open_file(path, O_RDWR | O_CREAT));
  for (;;) {
    if (::flock(file.get(), LOCK_EX | LOCK_NB) == 0) return file;
    if (errno == EINTR) continue;
    if (errno != EWOULDBLOCK) return fail_errno("lock", path, errno);
    return fail(ErrorCode::exists,
                "lock " + path +
                    ": another process holds it; stop that process or use another data directory");
  }
}

Result<std::uint64_t> free_disk_bytes(const std::string& path) {
  struct statvfs status{};
  if (::statvfs(path.c_str(), &status) != 0)
    return fail_errno("get the free space of", path, errno);
  return std::uint64_t{status.f_bavail} * status.f_frsize;
}

}  // namespace conclave
