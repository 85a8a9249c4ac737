#include "daemon/services/stream/change.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "api/codec/writer.h"
#include "base/core/assert.h"
#include "base/core/bytes.h"
#include "base/core/text.h"
#include "base/core/utc.h"
#include "daemon/core/tables/history/history.h"
#include "daemon/core/tables/kv.h"
#include "daemon/core/tables/nodes.h"
#include "daemon/core/tables/row.h"

namespace conclave::daemon {

namespace {

std::vector<std::string> subjects_of_row(const ObjectKind& kind, std::string_view row) {
  if (row.empty()) return {};
  std::vector<std::string> subjects = kind.names(row);
  for (std::string& name : subjects) name = subject_of(kind, name);
  return subjects;
}

/// Percent-encodes the characters that would break a line, or a word if `is_one_word`.
std::string in_one_line(std::string_view name, bool is_one_word) {
  std::string line;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < ' ' || c == '%' || (c == ' ' && is_one_word) || c == '\x7f') {
      line += fmt::format("%{:02X}", byte);
    } else {
      line += c;
    }
  }
  return line;
}

std::uint64_t modify_index_of(std::string_view kv_row) {
  return decode_row<KvView>(kv_row).modify_index;
}

std::string_view word_of(ChangeType change_type) {
  return change_type == ChangeType::set ? "set" : "delete";
}

}  // namespace

std::string subject_of(const ObjectKind& kind, std::string_view name) {
  std::string subject(kind.name);
  subject.append(1, ':').append(kind.ignores_case ? to_lower_ascii(name) : std::string(name));
  return subject;
}

std::vector<std::string> subjects_of(const ChangeRow& row) {
  const ObjectKind* kind = kind_of(static_cast<TopicKind>(row.topic));
  if (kind == nullptr) return {};
  // A key's name never changes, so its rows need not be decoded.
  if (is_of_key(row)) return {subject_of(*kind, row.name)};
  std::vector<std::string> subjects = subjects_of_row(*kind, row.row);
  for (std::string& one : subjects_of_row(*kind, row.old_row)) {
    if (std::ranges::find(subjects, one) == subjects.end()) subjects.push_back(std::move(one));
  }
  if (subjects.empty()) subjects.push_back(subject_of(*kind, row.name));
  return subjects;
}

StreamPosition position_of(std::string_view change_key) {
  return {change_revision(change_key), load_u32_be(change_key.data() + 1 + 8)};
}

ObjectChange::ObjectChange(const ReadRows& rows, const ObjectKind& kind, std::string_view key,
                           std::string_view node)
    : kind_(&kind), key_(key), node_(node) {
  if (kind.table == Table::services && node.empty()) node_ = node_name_of(rows, key);
}

std::shared_ptr<const ObjectChange> ObjectChange::read(const ReadRows& rows,
                                                       std::string_view change_key,
                                                       const ChangeRow& row) {
  const ObjectKind* kind = kind_of(static_cast<TopicKind>(row.topic));
  CONCLAVE_ASSERT(kind != nullptr);
  const std::shared_ptr<ObjectChange> change(new ObjectChange(rows, *kind, row.key, row.node));
  change->at_ = position_of(change_key);
  change->is_erased_ = row.op == ChangeOp::erase;
  change->by_ = row.by;
  change->time_ms_ = row.time_ms;
  std::string_view now = row.row;
  std::optional<std::string> written;
  if (row.value_is_elsewhere) {
    written = row_written_by(rows, row, {change->at_.revision, change->at_.place});
    if (written) now = *written;
    change->lacks_value_ = !written;
  } else if (row.without_values && !now.empty()) {
    const auto present = rows.get(row.key);
    const bool is_same = present && modify_index_of(*present) == modify_index_of(now);
    if (is_same) now = *present;
    change->lacks_value_ = !is_same;
  }
  change->lacks_old_value_ = row.without_values && !row.old_row.empty();
  change->now_ = {std::string(now), subjects_of_row(*kind, now)};
  change->before_ = {std::string(row.old_row), subjects_of_row(*kind, row.old_row)};
  if (change->is_erased_ && row.old_row.empty()) {
    change->known_as_ = row.name;
    change->before_.subjects = {subject_of(*kind, row.name)};
  }
  return change;
}

std::shared_ptr<const ObjectChange> ObjectChange::of_object(const ReadRows& rows,
                                                            const ObjectKind& kind,
                                                            std::string_view key,
                                                            std::string_view row) {
  const std::shared_ptr<ObjectChange> change(new ObjectChange(rows, kind, key, ""));
  change->now_ = {std::string(row), subjects_of_row(kind, row)};
  return change;
}

std::string ObjectChange::name(ChangeType change_type, std::size_t place) const {
  return row(change_type).empty() ? known_as_ : kind_->names(row(change_type)).at(place);
}

std::vector<ObjectId> ObjectChange::ids(ChangeType change_type) const {
  std::vector<ObjectId> all;
  if (kind_->ids != nullptr && !row(change_type).empty()) all = kind_->ids(row(change_type));
  if (!node_.empty()) all.insert(all.begin(), {"Node", node_});
  return all;
}

const std::string& ObjectChange::json(ChangeType change_type, Detail detail) const {
  const std::size_t form =
      static_cast<std::size_t>(change_type) * 3 + static_cast<std::size_t>(detail);
  std::string& text = json_.at(form);
  if (text.empty()) text = json_as(change_type, detail, 0);
  return text;
}

std::string ObjectChange::json_as(ChangeType change_type, Detail detail, std::size_t name) const {
  std::string text;
  api::JsonObject object(text);
  object.add("Kind", kind_->name)
      .add("Change", word_of(change_type))
      .add("Name", this->name(change_type, name));
  for (const ObjectId& id : ids(change_type)) {
    if (id.is_text) {
      object.add(id.member, id.value);
    } else {
      object.add_raw(id.member, id.value);
    }
  }
  if (time_ms_ != 0) object.add("Time", format_utc(std::chrono::milliseconds(time_ms_)));
  if (!by_.empty()) object.add("By", by_);
  const bool has_new = detail != Detail::name && change_type == ChangeType::set;
  const bool has_old = detail == Detail::both && !before_.row.empty();
  if (has_new) kind_->write(object.begin_member("New"), now_.row);
  if (has_old) kind_->write(object.begin_member("Old"), before_.row);
  if ((has_new && lacks_value_) || (has_old && lacks_old_value_)) object.add("WithoutValue", true);
  text.erase(0, 1);  // Drop the opening brace, so that the caller can prepend an ID.
  return text;
}

std::string ObjectChange::line(ChangeType change_type, std::size_t name, bool with_ids) const {
  std::string line(kind_->name);
  line.append(1, ' ')
      .append(word_of(change_type))
      .append(1, ' ')
      .append(in_one_line(this->name(change_type, name), with_ids));
  if (!with_ids) return line;
  for (const ObjectId& id : ids(change_type)) {
    line.append(1, ' ').append(id.member).append(1, '=').append(in_one_line(id.value, true));
  }
  return line;
}

}  // namespace conclave::daemon
