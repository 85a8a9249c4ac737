#include "daemon/access/response_cache.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "base/core/assert.h"

namespace conclave::daemon {

ResponseKey::ResponseKey(std::string question, RegistryView of_view, bool has_token)
    : text(std::move(question)), view(std::move(of_view)) {
  if (view == nullptr) return;
  // NUL ends each part of a question.
  text.append(1, '\0').append(
      fmt::format("{}{}", fmt::ptr(view.get()), has_token ? "" : " anonymous"));
}

std::size_t ResponseCache::bytes_of(const Entry& entry) {
  constexpr std::size_t entry_bytes = 1024;  // Nodes of list, map and index; no less than there is.
  return entry_bytes + entry.first.size() + entry.second.answer->body.text->size();
}

Gauge& ResponseCache::memory(Metrics& metrics) {
  return metrics.gauge("conclave.answers.kept_bytes",
                       "Memory of answers that are kept because nothing has changed them.");
}

ResponseCache::ResponseCache(std::uint64_t revision, Metrics& metrics)
    : told_(revision),
      memory_(memory(metrics)),
      reused_(metrics.counter("conclave.answers.reused", "Reads answered with a kept answer.")) {}

std::shared_ptr<const Evaluation> ResponseCache::find(const ResponseKey& key,
                                                      std::uint64_t revision) {
  if (revision > told_) return nullptr;
  const Entry* const entry = entries_.use(key.text);
  if (entry == nullptr) return nullptr;
  reused_.add();
  return entry->second.answer;
}

void ResponseCache::keep(ResponseKey key, Interest interest,
                         std::shared_ptr<const Evaluation> answer, std::uint64_t revision) {
  const bool is_whole = !answer->error && answer->body.text != nullptr;
  if (key.text.empty() || revision > told_ || !is_whole) return;
  // A revision that is yet to come will come without a change that is of interest.
  if (answer->form == Form::gone_text || answer->body.text->size() < body_bytes_min) return;
  if (Entry* const old = entries_.peek(key.text)) drop(*old);
  Entry& entry = entries_.insert(
      std::move(key.text),
      {.view = std::move(key.view), .interest = std::move(interest), .answer = std::move(answer)});
  topics_.add(&entry, entry.second.interest);
  bytes_ += bytes_of(entry);
  while (bytes_ > bytes_max) drop(entries_.oldest());
  memory_.set(static_cast<double>(bytes_));
}

void ResponseCache::changed(const ChangeSet& changes) {
  told_ = std::max(told_, changes.revision);
  if (entries_.empty()) return;
  std::vector<Entry*> outdated;
  for (const Topic& topic : changes.topics) {
    if (topic.kind == TopicKind::restore) return clear();
    topics_.visit(topic, [&](Entry* entry) {
      if (!std::exchange(entry->second.is_outdated, true)) outdated.push_back(entry);
    });
  }
  for (Entry* entry : outdated) drop(*entry);
  if (!outdated.empty()) memory_.set(static_cast<double>(bytes_));
}

void ResponseCache::drop(Entry& entry) {
  bytes_ -= bytes_of(entry);
  topics_.remove(&entry, entry.second.interest);
  entries_.erase(entry);
}

void ResponseCache::clear() {
  while (!entries_.empty()) drop(entries_.oldest());
  CONCLAVE_ASSERT(bytes_ == 0);
  memory_.set(0);
}

}  // namespace conclave::daemon
