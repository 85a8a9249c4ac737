#include "daemon/backup/replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/formats/archive/archive_reader.h"
#include "base/core/utc.h"
#include "daemon/backup/state_file.h"

namespace conclave::daemon::backup {
namespace {

template <class T>
bool is_damage(const Result<T>& result) {
  return !result && result.error().code == ErrorCode::corrupt;
}

Result<Descriptor> fetch_snapshot(Reading& reading, const StoredSnapshot& snapshot) {
  Repository& repository = reading.repository;
  CONCLAVE_TRY_ASSIGN(const Manifest manifest, repository.get_manifest(snapshot));
  CONCLAVE_TRY_ASSIGN(Descriptor file, unnamed_file(reading.directory));
  // A state of equal values compresses as well as any bomb, and its size is limited anyway.
  api::ArchiveReader archive({.ratio_max = 2048}, [&](std::string_view bytes) {
    return write_all(file.get(), bytes, "a file in " + reading.directory);
  });
  const auto failure = [&](const Error& error) {
    return error.code == ErrorCode::io ? std::unexpected(error)
                                       : repository.damaged(snapshot.folder(), error.message);
  };
  for (std::size_t number = 0; number < manifest.parts.size(); ++number) {
    CONCLAVE_TRY_ASSIGN(std::string part, repository.get_part(snapshot, manifest, number));
    reading.fetched(part.size());
    if (!manifest.recipient.empty()) {
      CONCLAVE_TRY_ASSIGN(part, repository.decrypt(snapshot.folder(), part, manifest.recipient));
    }
    if (const auto fed = archive.feed(part); !fed) return failure(fed.error());
  }
  const auto meta = archive.finish();
  if (!meta) return failure(meta.error());
  if (meta->index != snapshot.position.index)
    return repository.damaged(snapshot.folder(), "it holds another snapshot than its name says");
  return file;
}

Result<std::vector<Change>> fetch_changes(Reading& reading, const StoredIncremental& incremental) {
  Repository& repository = reading.repository;
  CONCLAVE_TRY_ASSIGN(std::string object, repository.get_incremental(incremental));
  reading.fetched(object.size());
  if (incremental.is_encrypted) {
    CONCLAVE_TRY_ASSIGN(object, repository.decrypt(incremental.name(), object));
  }
  auto changes = decode_incremental(object);
  if (is_damage(changes)) return repository.damaged(incremental.name(), changes.error().message);
  if (!changes) return fail(repository.path(incremental.name()), changes.error());
  const bool fits = changes->empty() || (changes->front().index > incremental.after &&
                                         changes->back().index <= incremental.through.index);
  if (!fits)
    return repository.damaged(incremental.name(), "it holds other changes than its name says");
  return changes;
}

std::uint64_t bytes_up_to(const StoredSnapshot& snapshot,
                          std::span<const StoredIncremental> incrementals,
                          std::optional<Nanos> target) {
  std::uint64_t bytes = snapshot.bytes;
  for (const StoredIncremental& incremental : incrementals) {
    if (incremental.through > snapshot.position) bytes += incremental.bytes;
    if (target && incremental.until >= *target) break;
  }
  return bytes;
}

Result<void> check_not_merged(const std::vector<Change>& changes, std::optional<Nanos> target) {
  if (!target || changes.size() < 2 || !changes[0].rows.empty()) return {};
  if (*target < changes[0].time || *target >= changes[1].time) return {};
  return fail(
      ErrorCode::not_found,
      fmt::format("a purge has merged the changes around that moment. The last moment before "
                  "them is {}, and the next one is {}",
                  format_utc(ceil_to_ms(changes[0].time) - std::chrono::milliseconds(1)),
                  format_utc(ceil_to_ms(changes[1].time))));
}

/// Applies the incremental backups that follow the snapshot. An overlapping incremental backup may
/// stand in for a damaged one.
Result<BuiltState> carry_forward(Reading& reading, const StoredSnapshot& snapshot, Descriptor file,
                                 std::optional<Nanos> target) {
  StateFile state(reading.directory, std::move(file));
  BuiltState built{.file = {}, .meta = {}, .snapshot_time = snapshot.time};
  Reach reach = Reach::of(snapshot);
  std::string damage;
  for (const StoredIncremental& incremental : reading.inventory.incrementals) {
    if (target && reach.until >= *target) break;
    if (!reach.is_continued_by(incremental)) continue;
    if (incremental.through > reach.position) {
      const auto changes = fetch_changes(reading, incremental);
      if (is_damage(changes)) {
        reading.damage.push_back(damage = changes.error().message);
        continue;
      }
      if (!changes) return std::unexpected(changes.error());
      damage.clear();
      CONCLAVE_TRY(check_not_merged(*changes, target));
      for (const Change& change : *changes) {
        if (change.index <= reach.position.index) continue;
        if (target && change.time > *target) {
          reach.until =
              change.time;  // The incremental backup's own may be earlier: clocks can step back.
          break;
        }
        CONCLAVE_TRY(state.apply(change));
        built.changes += 1;
        built.last_change_time = change.time;
      }
    }
    reach.extend(incremental);
  }
  CONCLAVE_TRY(check_reach(reach, target, reading.inventory, damage));
  CONCLAVE_TRY_ASSIGN(built.meta, state.finish());
  built.file = state.release();
  built.time = target.value_or(reach.until);
  return built;
}

Result<void> check_snapshot(Reading& reading, const StoredSnapshot& snapshot) {
  Repository& repository = reading.repository;
  if (!snapshot.is_encrypted || repository.decrypts()) {
    CONCLAVE_TRY_ASSIGN(Descriptor file, fetch_snapshot(reading, snapshot));
    const auto checked = StateFile(reading.directory, std::move(file)).finish();
    if (is_damage(checked)) return repository.damaged(snapshot.folder(), checked.error().message);
    CONCLAVE_TRY(checked);
    return {};
  }
  CONCLAVE_TRY_ASSIGN(const Manifest manifest, repository.get_manifest(snapshot));
  for (std::size_t number = 0; number < manifest.parts.size(); ++number) {
    CONCLAVE_TRY_ASSIGN(const std::string part, repository.get_part(snapshot, manifest, number));
    reading.fetched(part.size());
  }
  return {};
}

Result<void> check_incremental(Reading& reading, const StoredIncremental& incremental) {
  if (!incremental.is_encrypted || reading.repository.decrypts()) {
    CONCLAVE_TRY(fetch_changes(reading, incremental));
    return {};
  }
  CONCLAVE_TRY(reading.repository.get_incremental(incremental));
  reading.fetched(incremental.bytes);
  return {};
}

}  // namespace

Result<BuiltState> build_state(Reading& reading, std::optional<Nanos> target) {
  const Inventory& inventory = reading.inventory;
  if (inventory.snapshots.empty()) return fail(ErrorCode::not_found, "there is no snapshot");
  for (auto one = inventory.snapshots.rbegin(); one != inventory.snapshots.rend(); ++one) {
    if (target && one->time > *target) continue;
    CONCLAVE_TRY(check_reach(reach_of(*one, inventory.incrementals), target, inventory));
    reading.expect(bytes_up_to(*one, inventory.incrementals, target));
    auto file = fetch_snapshot(reading, *one);
    if (file) return carry_forward(reading, *one, std::move(*file), target);
    if (!is_damage(file)) return std::unexpected(file.error());
    reading.damage.push_back(file.error().message);
  }
  if (!reading.damage.empty())
    return fail(ErrorCode::corrupt, "no earlier snapshot is left to begin with");
  return fail(ErrorCode::not_found, "the earliest moment that can be restored is " +
                                        format_utc(inventory.snapshots.front().time));
}

Result<void> check_objects(Reading& reading, std::span<const StoredSnapshot> snapshots,
                           std::span<const StoredIncremental> incrementals) {
  std::uint64_t bytes = 0;
  for (const StoredSnapshot& snapshot : snapshots) bytes += snapshot.bytes;
  for (const StoredIncremental& incremental : incrementals) bytes += incremental.bytes;
  reading.expect(bytes);
  const auto note = [&](Result<void> checked) -> Result<void> {
    if (!is_damage(checked)) return checked;
    reading.damage.push_back(checked.error().message);
    return {};
  };
  for (const StoredSnapshot& one : snapshots) CONCLAVE_TRY(note(check_snapshot(reading, one)));
  for (const StoredIncremental& one : incrementals)
    CONCLAVE_TRY(note(check_incremental(reading, one)));
  return {};
}

}  // namespace conclave::daemon::backup
