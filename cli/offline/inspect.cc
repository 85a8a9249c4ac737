#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "api/codec/indent.h"
#include "api/codec/writer.h"
#include "api/formats/archive/archive_reader.h"
#include "base/run/file.h"
#include "cli/commands/command.h"
#include "daemon/consul_snapshot/record_stream.h"
#include "daemon/snapshot/snapshot_reader.h"
#include "daemon/tables/registry.h"

namespace conclave::cli {
namespace {

constexpr std::size_t piece_bytes = 256 << 10;

struct TypeSize {
  std::string name;
  std::uint64_t sum = 0;
  std::uint64_t count = 0;

  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(0, "Name", &TypeSize::name), field(0, "Sum", &TypeSize::sum),
                           field(0, "Count", &TypeSize::count)};
  }
};

struct Inspection {
  api::ArchiveMeta meta;
  std::vector<TypeSize> stats;
  std::uint64_t total_size = 0;

  static constexpr auto fields() {
    using api::field;
    return api::FieldTable{field(0, "Meta", &Inspection::meta),
                           field(0, "Stats", &Inspection::stats),
                           field(0, "TotalSize", &Inspection::total_size)};
  }
};

/// What a row is counted as.
std::string type_of(std::string_view key) {
  const daemon::TableInfo* table = daemon::table_of(key);
  if (table == nullptr) return fmt::format("Table {}", static_cast<unsigned char>(key.front()));
  if (!table->type.empty()) return std::string(table->type);
  return daemon::consul_type_name(static_cast<daemon::ConsulType>(key[1]));
}

/// A file that is gone when it is closed.
Result<Descriptor> temporary_file() {
  std::string path = "/tmp/conclave-inspect-XXXXXX";
  Descriptor file(::mkstemp(path.data()));
  if (!file) return fail_errno("create", path, errno);
  ::unlink(path.c_str());
  return file;
}

using TypeSizes = std::map<std::string, TypeSize, std::less<>>;

void count(TypeSizes& types, std::string name, std::uint64_t bytes) {
  TypeSize& type = types[std::move(name)];
  type.count += 1;
  type.sum += bytes;
}

/// A state on its way out of the archive: our own is read once it is whole, Consul's at once.
class State {
 public:
  Result<void> take(std::string_view bytes) {
    if (!file_ && !is_consuls_) {
      is_consuls_ = daemon::begins_as_consul_state(bytes);
      if (!is_consuls_) {
        CONCLAVE_TRY_ASSIGN(file_, temporary_file());
      }
    }
    return is_consuls_ ? records_.feed(bytes) : write_all(file_.get(), bytes, "the unpacked state");
  }
  Result<TypeSizes> finish() {
    if (is_consuls_) {
      CONCLAVE_TRY(records_.finish());
    } else {
      CONCLAVE_TRY(count_rows());
    }
    return std::move(types_);
  }

 private:
  Result<void> count_rows() {
    CONCLAVE_TRY_ASSIGN(daemon::SnapshotReader reader,
                        daemon::SnapshotReader::read(std::move(file_), "state.bin"));
    for (;;) {
      CONCLAVE_TRY_ASSIGN(const bool more, reader.next());
      if (!more) return {};
      count(types_, type_of(reader.key()), reader.key().size() + reader.row().size());
    }
  }

  TypeSizes types_;
  bool is_consuls_ = false;
  Descriptor file_;
  daemon::ConsulRecordStream records_{[this](const daemon::ConsulRecord& record) -> Result<void> {
    count(types_, daemon::consul_type_name(record.type), 1 + record.value.size());
    return {};
  }};
};

Result<api::ArchiveMeta> unpack(const std::string& path, State& state) {
  CONCLAVE_TRY_ASSIGN(const Descriptor file, open_file(path, O_RDONLY));
  api::ArchiveReader reader({}, [&state](std::string_view bytes) { return state.take(bytes); });
  std::string piece(piece_bytes, '\0');
  for (;;) {
    const ssize_t got = ::read(file.get(), piece.data(), piece.size());
    if (got < 0) return fail_errno("read", path, errno);
    if (got == 0) return reader.finish();
    CONCLAVE_TRY(reader.feed(std::string_view(piece).substr(0, static_cast<std::size_t>(got))));
  }
}

Result<Inspection> inspect(const std::string& path) {
  State state;
  Inspection inspection;
  CONCLAVE_TRY_ASSIGN(inspection.meta, unpack(path, state));
  CONCLAVE_TRY_ASSIGN(TypeSizes types, state.finish());
  for (auto& [name, type] : types) {
    type.name = name;
    inspection.total_size += type.sum;
    inspection.stats.push_back(std::move(type));
  }
  std::ranges::sort(inspection.stats, std::ranges::greater{}, &TypeSize::sum);
  return inspection;
}

std::string shown_size(std::uint64_t bytes) {
  constexpr std::array<const char*, 5> units{"B", "KB", "MB", "GB", "TB"};
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; value >= 1024 && unit + 1 < units.size(); ++unit) value /= 1024;
  return unit == 0 ? fmt::format("{}B", bytes) : fmt::format("{:.1f}{}", value, units[unit]);
}

void print_pretty(std::ostream& out, const Inspection& inspection) {
  const api::ArchiveMeta& meta = inspection.meta;
  const auto row = [&out](std::string_view a, std::string_view b, std::string_view c) {
    out << fmt::format(" {:<24} {:<10} {}\n", a, b, c);
  };
  out << fmt::format(" {:<12} {}\n", "ID", meta.id)
      << fmt::format(" {:<12} {}\n", "Size", meta.size)
      << fmt::format(" {:<12} {}\n", "Index", meta.index)
      << fmt::format(" {:<12} {}\n", "Term", meta.term)
      << fmt::format(" {:<12} {}\n\n", "Version", meta.version);
  row("Type", "Count", "Size");
  row("----", "----", "----");
  for (const TypeSize& type : inspection.stats) {
    row(type.name, std::to_string(type.count), shown_size(type.sum));
  }
  row("----", "----", "----");
  row("Total", "", shown_size(inspection.total_size));
}

Result<int> run_snapshot_inspect(const Invocation& call) {
  const std::string& path = call.arguments.front();
  const Result<Inspection> inspection = inspect(path);
  if (!inspection) return fail("Error reading snapshot", inspection.error());
  if (call.wants_json()) {
    call.out << api::indent_json(api::to_json(*inspection)) << "\n";
  } else {
    print_pretty(call.out, *inspection);
  }
  return exit_ok;
}

const DeclaredCommand snapshot_inspect_command({
    .name = "snapshot inspect",
    .summary = "Show the contents of a saved snapshot",
    .synopsis = "[-format=pretty|json] FILE",
    .flags = {format_flag("{usage}")},
    .arguments = between(1, 1, "{usage}"),
    .needs_client = false,
    .flags_heading = "",
    .flag_error = "{error}\n{usage}\n",
    .run = run_snapshot_inspect,
});

}  // namespace
}  // namespace conclave::cli
