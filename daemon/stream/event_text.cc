#include "daemon/stream/event_text.h"

#include <fmt/format.h>

#include <utility>

#include "api/codec/json_string.h"
#include "base/core/printable.h"

namespace conclave::daemon {

bool EventText::add(std::shared_ptr<const ObjectChange> change, Seen sight, Detail detail,
                    std::size_t name) {
  if (last_) {
    const bool is_whole = last_->change->at().revision != change->at().revision;
    write(*last_, is_whole ? StreamPosition{last_->change->at().revision} : last_->change->at());
    last_.reset();
  }
  if (text_.size() >= bytes_max) return false;
  last_ = {std::move(change), sight, detail, name};
  return true;
}

void EventText::end() {
  if (last_) write(*last_, {last_->change->at().revision});
  last_.reset();
}

void EventText::write(const Event& event, StreamPosition id) {
  through_ = id;
  write(id, *event.change, event.sight, event.detail, event.name);
}

void EventText::write(std::optional<StreamPosition> id, const ObjectChange& change, Seen sight,
                      Detail detail, std::size_t name) {
  if (is_lines())
    return write(id, {}, change.line(sight, name, form_ == StreamForm::text_with_ids));
  if (name == 0) return write(id, change.json(sight, detail), {});
  write(id, change.json_as(sight, detail, name), {});
}

void EventText::write(std::optional<StreamPosition> id, std::string_view members,
                      std::string_view line) {
  const std::string name = id ? to_text(*id) : std::string();
  if (is_lines()) {
    text_.append(id ? name : "-").append(1, ' ').append(line).append(1, '\n');
    return;
  }
  if (form_ == StreamForm::sse) {
    if (id) text_.append("id: ").append(name).append(1, '\n');
    text_.append("data: ");
  }
  text_.append(1, '{');
  if (id) text_.append("\"ID\":\"").append(name).append("\",");
  text_.append(members).append(form_ == StreamForm::sse ? "}\n\n" : "}\n");
}

void EventText::add_bookmark(StreamPosition at) { write(at, R"("Kind":"bookmark")", "bookmark"); }

void EventText::add_gap(StreamPosition after, StreamPosition through, bool is_seen) {
  const std::string from = to_text(after);
  const std::string to = to_text(through);
  write(is_seen ? std::optional(through) : std::nullopt,
        fmt::format(R"("Kind":"gap","After":"{}","Through":"{}")", from, to),
        fmt::format("gap {} {}", from, to));
}

void EventText::begin_snapshot() { write(std::nullopt, R"("Kind":"snapshot")", "snapshot"); }

void EventText::add_object(const ObjectChange& object, Detail detail, std::size_t name) {
  write(std::nullopt, object, Seen::set, detail, name);
}

void EventText::add_error(std::string_view message) {
  std::string members = R"("Kind":"error","Error":)";
  api::append_json_string(members, message);
  write(std::nullopt, members, fmt::format("error {}", message));
}

}  // namespace conclave::daemon
