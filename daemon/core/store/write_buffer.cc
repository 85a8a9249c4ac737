#include "daemon/core/store/write_buffer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "daemon/core/store/row_frame.h"

namespace conclave::daemon {
namespace {

/// A frozen copy costs a pointer for each leaf, and the first write to a leaf after it a copy of
/// that leaf.
constexpr std::size_t leaf_entries_max = 128;
/// An entry, spare room in its leaf, and the allocator's and shared_ptr's headers.
constexpr std::uint64_t entry_overhead_bytes = 104;

class BufferedSnapshot final : public ReadSnapshot::Impl, ReadRows {
 public:
  BufferedSnapshot(ReadSnapshot stored, std::shared_ptr<const WriteBuffer> buffer)
      : stored_(std::move(stored)), buffer_(std::move(buffer)) {}

  const ReadRows& rows() const override { return *this; }
  AppliedPosition applied() const override { return stored_.applied(); }

 private:
  std::optional<std::string_view> get(std::string_view key) const override {
    const auto buffered = buffer_->get(key);
    return buffered ? buffered : stored_.rows().get(key);
  }
  void scan(std::string_view from, Visitor visit) const override {
    buffer_->scan(stored_.rows(), "", from, visit);
  }
  void scan_prefix_from(std::string_view prefix, std::string_view from,
                        Visitor visit) const override {
    buffer_->scan(stored_.rows(), prefix, from, visit);
  }

  const ReadSnapshot stored_;
  const std::shared_ptr<const WriteBuffer> buffer_;
};

}  // namespace

WriteBuffer::Place WriteBuffer::locate(std::string_view key) const {
  if (is_frozen_) return search(key);
  const auto [leaf, entry, was_found] = last_located_;
  if (leaf < leaves_.size() && entry < leaves_[leaf].leaf->entries.size()) {
    const std::vector<Entry>& entries = leaves_[leaf].leaf->entries;
    const auto order = key <=> entries[entry].key();
    if (order == 0 || (order < 0 && entry > 0 && entries[entry - 1].key() < key)) {
      return {.leaf = leaf, .entry = entry, .is_found = order == 0};
    }
  }
  return last_located_ = search(key);
}

WriteBuffer::Place WriteBuffer::search(std::string_view key) const {
  // The first leaf takes all keys before the second.
  const auto ref = std::prev(std::upper_bound(
      std::next(leaves_.begin()), leaves_.end(), key,
      [](std::string_view wanted, const LeafRef& one) { return wanted < one.lower_bound; }));
  const std::vector<Entry>& entries = ref->leaf->entries;
  const auto entry = std::ranges::lower_bound(entries, key, {}, &Entry::key);
  return {.leaf = static_cast<std::size_t>(ref - leaves_.begin()),
          .entry = static_cast<std::size_t>(entry - entries.begin()),
          .is_found = entry != entries.end() && entry->key() == key};
}

std::optional<std::string_view> WriteBuffer::get(std::string_view key) const {
  if (empty()) return std::nullopt;
  const Place place = locate(key);
  if (!place.is_found) return std::nullopt;
  return leaves_[place.leaf].leaf->entries[place.entry].row();
}

void WriteBuffer::scan(const ReadRows& stored, std::string_view prefix, std::string_view from,
                       ReadRows::Visitor visit) const {
  if (empty()) return stored.scan_prefix_from(prefix, from, visit);
  Place next = locate(from);
  stored.scan_prefix_from(prefix, from, [&](std::string_view key, std::string_view row) {
    if (next.leaf < leaves_.size() && next.entry == leaves_[next.leaf].leaf->entries.size()) {
      next = {.leaf = next.leaf + 1};
    }
    if (next.leaf == leaves_.size()) return visit(key, row);
    const Entry& entry = leaves_[next.leaf].leaf->entries[next.entry];
    if (entry.key() != key) return visit(key, row);
    ++next.entry;
    return visit(key, entry.row());
  });
}

void WriteBuffer::replace(std::string_view key, std::string_view before, std::string_view row) {
  auto bytes = std::make_shared_for_overwrite<char[]>(key.size() + row.size());
  key.copy(bytes.get(), key.size());
  row.copy(bytes.get() + key.size(), row.size());
  Entry entry{.bytes = std::move(bytes),
              .key_size = static_cast<std::uint32_t>(key.size()),
              .row_size = static_cast<std::uint32_t>(row.size()),
              .hash_change = row_hash(key, row) - row_hash(key, before),
              .bytes_change = std::ssize(row) - std::ssize(before)};
  if (empty()) leaves_.push_back({{}, std::make_shared<Leaf>(Leaf{{}, epoch_})});
  const Place place = locate(key);
  std::vector<Entry>& entries = writable_leaf(place.leaf);
  const auto at = entries.begin() + static_cast<std::ptrdiff_t>(place.entry);
  if (place.is_found) {
    remove_from_sums(*at);
    entry.hash_change += at->hash_change;
    entry.bytes_change += at->bytes_change;
    *at = std::move(entry);
    return add_to_sums(*at);
  }
  add_to_sums(*entries.insert(at, std::move(entry)));
  if (entries.size() < leaf_entries_max) return;
  const auto middle = entries.begin() + leaf_entries_max / 2;
  LeafRef upper{std::string(middle->key()),
                std::make_shared<Leaf>(Leaf{{middle, entries.end()}, epoch_})};
  entries.erase(middle, entries.end());
  leaves_.insert(leaves_.begin() + static_cast<std::ptrdiff_t>(place.leaf) + 1, std::move(upper));
}

void WriteBuffer::erase(std::string_view key) {
  const Place place = empty() ? Place() : locate(key);
  if (!place.is_found) return;
  std::vector<Entry>& entries = writable_leaf(place.leaf);
  remove_from_sums(entries[place.entry]);
  entries.erase(entries.begin() + static_cast<std::ptrdiff_t>(place.entry));
  if (entries.empty()) leaves_.erase(leaves_.begin() + static_cast<std::ptrdiff_t>(place.leaf));
}

void WriteBuffer::flush(Rows& stored, std::size_t rows_min, std::size_t bytes_min) {
  std::size_t rows = 0;
  std::size_t bytes = 0;
  while (!empty() && rows < rows_min && bytes < bytes_min) {
    const auto ref = leaves_.begin() + static_cast<std::ptrdiff_t>(locate(flush_from_).leaf);
    for (const Entry& entry : ref->leaf->entries) {
      stored.put(entry.key(), entry.row());
      remove_from_sums(entry);
      ++rows;
      bytes += entry.row_size;
    }
    const auto next = leaves_.erase(ref);
    flush_from_ = next == leaves_.end() ? "" : next->lower_bound;
  }
}

std::shared_ptr<const WriteBuffer> WriteBuffer::freeze() {
  ++epoch_;
  auto frozen = std::make_shared<WriteBuffer>(*this);
  frozen->is_frozen_ = true;
  return frozen;
}

std::vector<WriteBuffer::Entry>& WriteBuffer::writable_leaf(std::size_t number) {
  std::shared_ptr<Leaf>& leaf = leaves_[number].leaf;
  if (leaf->epoch != epoch_) leaf = std::make_shared<Leaf>(Leaf{leaf->entries, epoch_});
  return leaf->entries;
}

void WriteBuffer::add_to_sums(const Entry& entry) {
  ++size_;
  memory_bytes_ += entry_overhead_bytes + entry.key_size + entry.row_size;
  hash_change_ += entry.hash_change;
  bytes_change_ += entry.bytes_change;
}

void WriteBuffer::remove_from_sums(const Entry& entry) {
  --size_;
  memory_bytes_ -= entry_overhead_bytes + entry.key_size + entry.row_size;
  hash_change_ -= entry.hash_change;
  bytes_change_ -= entry.bytes_change;
}

std::optional<std::string_view> BufferedRows::get(std::string_view key) const {
  const auto buffered = is_buffered(key) ? buffer_.get(key) : std::nullopt;
  return buffered ? buffered : stored_.get(key);
}

void BufferedRows::put(std::string_view key, std::string_view row) {
  const auto before = is_buffered(key) ? get(key) : std::nullopt;
  if (!before) return stored_.put(key, row);
  buffer_.replace(key, *before, row);
}

void BufferedRows::erase(std::string_view key) {
  if (!is_buffered(key)) return stored_.erase(key);
  const std::string owned(key);  // It may be a view of either row.
  buffer_.erase(owned);
  stored_.erase(owned);
}

ReadSnapshot with_buffer(ReadSnapshot stored, std::shared_ptr<const WriteBuffer> buffer) {
  return ReadSnapshot(std::make_unique<BufferedSnapshot>(std::move(stored), std::move(buffer)));
}

}  // namespace conclave::daemon
