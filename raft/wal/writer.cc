#include "raft/wal/writer.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "base/core/assert.h"
#include "base/run/clock.h"
#include "raft/core/configuration.h"
#include "raft/wal/end_marks.h"
#include "raft/wal/segment_files.h"

namespace conclave::raft {
namespace {

/// The limit for asynchronous writes: handing this much to the disk takes well under a millisecond,
/// so the caller is not held up.
constexpr std::size_t begun_bytes_max = 256 << 10;
/// The size at which a segment stops growing when the disk is low on space.
constexpr std::uint64_t small_segment_bytes = 2 << 20;

std::uint64_t round_up(std::uint64_t value, std::uint64_t step) {
  return (value + step - 1) / step * step;
}

std::string boot_record(std::uint64_t counter) {
  std::string records;
  append_record(records, RecordKind::boot, EntryKind::noop, Index{counter}, Term{}, {});
  return records;
}

/// The summary of a log that begins after `base`.
SegmentHeader header_after(const LogBase& base, const HardState& hard_state,
                           std::uint64_t boot_counter) {
  SegmentHeader header;
  header.boot_counter = boot_counter;
  header.previous_index = header.configuration_index = header.commit_index = base.index;
  header.previous_term = base.term;
  header.hard_state = hard_state;
  header.terms = base.terms;
  header.configuration = encode_configuration(base.configuration);
  return header;
}

}  // namespace

Result<LogWriter> LogWriter::create(WriterOptions options, const LogIdentity& identity,
                                    std::string first) {
  CONCLAVE_TRY_ASSIGN(LogWriter writer, prepare(std::move(options), identity));
  append_record(first, RecordKind::commit, EntryKind::noop, Index{}, Term{}, {});
  CONCLAVE_TRY(writer.write_first(boot_record(1) + first));
  return writer;
}

Result<LogWriter> LogWriter::create_after(WriterOptions options, const LogIdentity& identity,
                                          const LogBase& base, const HardState& hard_state) {
  CONCLAVE_TRY_ASSIGN(LogWriter writer, prepare(std::move(options), identity));
  writer.summary_ = LogSummary(header_after(base, hard_state, 0));
  std::string records = boot_record(1);
  append_record(records, RecordKind::commit, EntryKind::noop, base.index, Term{}, {});
  CONCLAVE_TRY(writer.write_first(std::move(records)));
  return writer;
}

Result<LogWriter> LogWriter::prepare(WriterOptions options, const LogIdentity& identity) {
  CONCLAVE_TRY(make_directories(options.directory));
  CONCLAVE_TRY_ASSIGN(const SegmentFiles files, list_segment_files(options.directory));
  if (!files.segments.empty()) {
    return fail(ErrorCode::exists, "there is a log in " + options.directory + " already");
  }
  for (const std::string& path : files.leftovers) CONCLAVE_TRY(remove_file(path));
  LogWriter writer(std::move(options));
  writer.identity_ = identity;
  return writer;
}

/// The file gets its name only when it contains the first batch, so a log never exists without it.
Result<void> LogWriter::write_first(std::string records) {
  const std::string path = new_segment_path(options_.directory, 1);
  CONCLAVE_TRY(begin_segment(path, records.size()));
  CONCLAVE_TRY(write_batch(records));
  return publish(path);
}

Result<LogWriter> LogWriter::resume(WriterOptions options, const LogContents& log) {
  LogWriter writer(std::move(options));
  writer.identity_ = log.identity;
  writer.summary_ = log.summary;
  writer.segments_ = log.segments;
  writer.last_batch_ = log.last_batch;
  CONCLAVE_TRY_ASSIGN(SegmentFiles files, list_segment_files(writer.options_.directory));
  for (const std::string& path : files.leftovers) CONCLAVE_TRY(remove_file(path));
  writer.spares_ = std::move(files.spares);
  const std::string& directory = writer.options_.directory;
  // A killed process may not have synced the names of the last segment and of its mark.
  CONCLAVE_TRY(sync_directory(directory));
  for (const std::uint64_t id : log.superseded) CONCLAVE_TRY(writer.drop_segment(id));
  const std::optional<SegmentHeader> marked = marked_last_segment(directory);
  if (!marked || marked->segment_id != log.segments.back().id) {
    CONCLAVE_TRY(mark_last_segment(directory, log.segments.back().id));
  }
  // Before the evidence is zeroed.
  if (log.torn) CONCLAVE_TRY(mark_doubt(directory, true));
  CONCLAVE_TRY(writer.open_last(log));
  // The lost batch may have counted a start, and peers refuse a number that they have seen.
  std::string records = boot_record(log.summary.boot_counter() + (log.is_in_doubt ? 2 : 1));
  append_record(records, RecordKind::commit, EntryKind::noop, log.summary.commit_index(), Term{},
                {});
  CONCLAVE_TRY(writer.append(records));
  return writer;
}

/// The rest is zeroed, so that records of a cut batch can never pass for those of a later one. It
/// is always synced: a killed process may have left the last batch only in the page cache, and the
/// next sync may concern another segment.
Result<void> LogWriter::open_last(const LogContents& log) {
  CONCLAVE_TRY_ASSIGN(file_, OpenSegment::open(path()));
  capacity_ = std::max(options_.segment_bytes, file_.filled());
  seed_ = checksum_seed(identity_, segments_.back().id);
  CONCLAVE_TRY(file_.go_to(log.end));
  return file_.zero_rest();
}

Result<void> LogWriter::append(std::string& records) {
  replace_from_first_entry(records);
  if (file_.end() + records.size() > capacity_) CONCLAVE_TRY(roll(records.size()));
  return write_batch(records);
}

std::optional<OpenSegment::Write> LogWriter::begin_append(std::string& records) {
  replace_from_first_entry(records);
  const std::uint64_t end = file_.end() + records.size();
  if (!file_.direct() || end > std::min(file_.filled(), capacity_)) return std::nullopt;
  if (records.size() > begun_bytes_max) return std::nullopt;
  seal(records);
  return lay_out(records);
}

Result<void> LogWriter::finish_append(std::size_t bytes) {
  CONCLAVE_TRY(file_.write(begun_));
  end_append(bytes);
  return {};
}

void LogWriter::end_append(std::size_t bytes) {
  file_.appended(bytes);
  last_batch_ += 1;
  last_write_ = system_clock().boot_now() - began_;
}

/// If the entries replace existing ones, inserts the record that removes these.
void LogWriter::replace_from_first_entry(std::string& records) const {
  const Record first = read_unsealed(records, 0);
  const std::size_t entry_at = first.kind == RecordKind::hard_state ? first.end : 0;
  const Record record = read_unsealed(records, entry_at);
  if (record.kind != RecordKind::entry || record.index > summary_.last_index()) return;
  const Index keep = previous(record.index);
  CONCLAVE_ASSERT_WHY(keep >= summary_.commit_index(), "committed entries must never be replaced");
  std::string cut;
  append_record(cut, RecordKind::truncate, EntryKind::noop, keep, summary_.term_at(keep),
                summary_.truncate_payload(keep));
  records.insert(0, cut);
}

const OpenSegment::Write& LogWriter::lay_out(std::string_view records) {
  began_ = system_clock().boot_now();
  return begun_ = file_.lay_out(records);
}

void LogWriter::seal(std::string& records) {
  seal_records(records, last_batch_ + 1, seed_);
  take_up(records);
}

Result<void> LogWriter::write_batch(std::string& records) {
  const std::uint64_t end = file_.end() + records.size();
  CONCLAVE_ASSERT(end <= capacity_);
  seal(records);
  if (end > file_.filled()) CONCLAVE_TRY(grow_to(end));
  lay_out(records);
  return finish_append(records.size());
}

bool LogWriter::is_low_on_space() const {
  return options_.low_space_bytes != 0 &&
         free_disk_bytes(options_.directory).value_or(UINT64_MAX) < options_.low_space_bytes;
}

Result<void> LogWriter::grow_to(std::uint64_t end) {
  const std::uint64_t target = fill_target(end);
  if (target >= small_segment_bytes && is_low_on_space()) capacity_ = target;
  return file_.fill_to(target);
}

/// How far to write zeros so that a batch ending at `end` overwrites only zeros.
std::uint64_t LogWriter::fill_target(std::uint64_t end) const {
  return std::max(end, std::min(capacity_, round_up(end, options_.fill_bytes)));
}

void LogWriter::take_up(std::string_view records) {
  for (std::size_t at = 0; at < records.size();) {
    const Record record = read_unsealed(records, at);
    const Result<void> added = summary_.add(record);
    CONCLAVE_ASSERT_WHY(added.has_value(), "entries from the host must be contiguous");
    if (record.kind == RecordKind::entry) {
      SegmentExtent& segment = segments_.back();
      segment.largest_index = std::max(segment.largest_index, record.index);
    }
    at = record.end;
  }
}

/// A file for the next segment.
std::string LogWriter::take_segment_file() {
  std::string path = new_segment_path(options_.directory, segments_.back().id + 1);
  if (!spares_.empty()) {
    path = std::move(spares_.back());
    spares_.pop_back();
  }
  return path;
}

/// Continues in a new segment. All batches in the old one are durable, which recovery relies on.
Result<void> LogWriter::roll(std::size_t batch_bytes) {
  const std::string path = take_segment_file();
  CONCLAVE_TRY(begin_segment(path, batch_bytes));
  return publish(path);
}

Result<void> LogWriter::reset(const LogBase& base, std::string& records) {
  summary_ = LogSummary(header_after(base, summary_.hard_state(), summary_.boot_counter()));

  const std::size_t superseded = segments_.size();
  const std::string path = take_segment_file();
  CONCLAVE_TRY(begin_segment(path, records.size(), true));
  CONCLAVE_TRY(write_batch(records));
  CONCLAVE_TRY(publish(path));
  for (std::size_t i = 0; i < superseded; ++i) CONCLAVE_TRY(drop_segment(segments_[i].id));
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<std::ptrdiff_t>(superseded));
  return {};
}

/// Starts to write to the file at `path`, new or spare, which does not have its final name yet.
Result<void> LogWriter::begin_segment(const std::string& path, std::size_t batch_bytes,
                                      bool begins_anew) {
  SegmentHeader header = summary_.header();
  header.identity = identity_;
  header.segment_id = segments_.empty() ? 1 : segments_.back().id + 1;
  header.first_batch = last_batch_ + 1;
  header.begins_anew = begins_anew;
  const std::string bytes = encode_header(header);

  CONCLAVE_TRY_ASSIGN(file_, OpenSegment::open(path));
  capacity_ = std::max({options_.segment_bytes, file_.filled(),
                        round_up(bytes.size() + batch_bytes, header_step_bytes)});
  CONCLAVE_TRY(file_.append(bytes));
  segments_.push_back({header.segment_id, header.previous_index});
  seed_ = checksum_seed(identity_, header.segment_id);
  return {};
}

Result<void> LogWriter::publish(const std::string& path) {
  const std::string name = this->path();
  if (std::rename(path.c_str(), name.c_str()) != 0) return fail_errno("rename", path, errno);
  file_.renamed(name);
  CONCLAVE_TRY(sync_directory(options_.directory));
  return mark_last_segment(options_.directory, segments_.back().id);
}

Result<void> LogWriter::release(Index through) {
  while (segments_.size() > 1 && segments_.front().largest_index <= through) {
    CONCLAVE_TRY(drop_segment(segments_.front().id));
    segments_.erase(segments_.begin());
  }
  summary_.forget_below(through);
  for (; !spares_.empty() && is_low_on_space(); spares_.pop_back())
    CONCLAVE_TRY(remove_file(spares_.back()));
  return {};
}

/// The directory is synced after each one, because removing a later segment before an earlier one
/// would leave a gap.
Result<void> LogWriter::drop_segment(std::uint64_t id) {
  const std::string from = segment_path(options_.directory, id);
  if (spares_.size() >= options_.spares_max) return remove_file(from);
  const std::string to = spare_path(options_.directory, id);
  if (std::rename(from.c_str(), to.c_str()) != 0) return fail_errno("rename", from, errno);
  spares_.push_back(to);
  return sync_directory(options_.directory);
}

bool LogWriter::wants_filling() const {
  return file_.filled() < std::min(capacity_, file_.end() + options_.fill_bytes);
}

Result<void> LogWriter::fill_ahead() {
  if (!wants_filling()) return {};
  return grow_to(std::min(capacity_, file_.end() + options_.fill_bytes));
}

std::string LogWriter::path() const {
  return segment_path(options_.directory, segments_.back().id);
}

}  // namespace conclave::raft
