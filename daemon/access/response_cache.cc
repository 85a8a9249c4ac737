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

std::size_t ResponseCache::Kept::bytes() const {
  constexpr std::size_t entry_bytes = 1024;  // Nodes of list, map and index; no less than there is.
  return entry_bytes + key.text.size() + answer->body.text->size();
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
  const auto entry = places_.find(key.text);
  if (entry == places_.end()) return nullptr;
  recent_.splice(recent_.begin(), recent_, entry->second);
  reused_.add();
  return entry->second->answer;
}

void ResponseCache::keep(ResponseKey key, Interest interest,
                         std::shared_ptr<const Evaluation> answer, std::uint64_t revision) {
  const bool is_whole = !answer->error && answer->body.text != nullptr;
  if (key.text.empty() || revision > told_ || !is_whole) return;
  // A revision that is yet to come will come without a change that is of interest.
  if (answer->form == Form::gone_text || answer->body.text->size() < body_bytes_min) return;
  if (const auto old = places_.find(key.text); old != places_.end()) drop(old->second);
  Kept& kept = recent_.emplace_front(
      Kept{.key = std::move(key), .interest = std::move(interest), .answer = std::move(answer)});
  places_.emplace(kept.key.text, recent_.begin());
  topics_.add(&kept, kept.interest);
  bytes_ += kept.bytes();
  while (bytes_ > bytes_max) drop(std::prev(recent_.end()));
  memory_.set(static_cast<double>(bytes_));
}

void ResponseCache::changed(const ChangeSet& changes) {
  told_ = std::max(told_, changes.revision);
  if (recent_.empty()) return;
  std::vector<Kept*> outdated;
  for (const Topic& topic : changes.topics) {
    if (topic.kind == TopicKind::restore) return clear();
    topics_.visit(topic, [&](Kept* kept) {
      if (!std::exchange(kept->is_outdated, true)) outdated.push_back(kept);
    });
  }
  for (const Kept* kept : outdated) drop(places_.at(kept->key.text));
  if (!outdated.empty()) memory_.set(static_cast<double>(bytes_));
}

void ResponseCache::drop(Place place) {
  bytes_ -= place->bytes();
  topics_.remove(&*place, place->interest);
  places_.erase(place->key.text);
  recent_.erase(place);
}

void ResponseCache::clear() {
  while (!recent_.empty()) drop(recent_.begin());
  CONCLAVE_ASSERT(bytes_ == 0);
  memory_.set(0);
}

}  // namespace conclave::daemon
