#include "cli/commands/cluster/tls_files.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <ostream>

#include "base/core/text.h"
#include "base/run/file.h"

namespace conclave::cli {
namespace {

/// Upper limit for -days, because X.509 years have four digits.
constexpr std::uint64_t days_max = 365 * 1000;

Result<void> write_new(const std::string& path, const std::string& bytes, mode_t mode) {
  CONCLAVE_TRY_ASSIGN(const Descriptor file, open_file(path, O_WRONLY | O_CREAT | O_EXCL, mode));
  return write_all(file.get(), bytes, path);
}

}  // namespace

Result<void> save(const CertifiedKey& created, const TlsFileNames& names, std::ostream& out) {
  CONCLAVE_TRY(write_new(names.certificate, created.certificate, 0644));
  out << "==> Saved " << names.certificate << "\n";
  CONCLAVE_TRY(write_new(names.key, created.key, 0600));
  out << "==> Saved " << names.key << "\n";
  return {};
}

Result<Nanos> read_days(const ParsedFlags& flags, std::uint64_t otherwise) {
  const std::string text = flags.value("days").value_or(std::to_string(otherwise));
  const auto days = parse_u64(text);
  if (!days || *days > days_max) {
    return refuse(fmt::format("invalid value \"{}\" for flag -days: parse error", text));
  }
  return std::chrono::hours(24 * *days);
}

}  // namespace conclave::cli
