#include "daemon/core/store/recent_rows.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace conclave::daemon {
namespace {

/// Small enough that malloc reuses the blocks, rather than mapping and clearing new pages.
constexpr std::size_t recent_block_bytes = 64 << 10;

}  // namespace

RecentRows::RecentRows(AppliedPosition committed) { publish(committed); }

void RecentRows::set(std::string_view key, std::optional<std::string_view> row) {
  if (row) row = keep(*row);
  erasures_ += row ? 0 : 1;
  Path path;
  if (Node* const found = find(key, &path); found != nullptr && found->key == key) {
    const Version* const earlier = found->latest.load(std::memory_order_relaxed);
    return found->latest.store(make<Version>(batch_, row, earlier), std::memory_order_release);
  }
  // Each level has a quarter of the nodes of the level below.
  const auto scattered = static_cast<std::uint32_t>((++nodes_ * 0x9e3779b97f4a7c15) >> 32);
  const auto height =
      std::min(static_cast<std::size_t>(std::countl_zero(scattered)) / 2 + 1, height_max);
  auto* const next = static_cast<std::atomic<Node*>*>(allocate(height * sizeof first_[0]));
  for (std::size_t level = 0; level < height; ++level)
    std::construct_at(next + level, path[level]->load(std::memory_order_relaxed));
  Node* const node = make<Node>(keep(key), make<Version>(batch_, row, nullptr), next);
  for (std::size_t level = 0; level < height; ++level)
    path[level]->store(node, std::memory_order_release);
}

void RecentRows::publish(AppliedPosition applied) {
  newest_.store(make<Mark>(batch_++, applied), std::memory_order_release);
}

std::optional<std::string_view> RecentRows::get(const Mark& at, const ReadRows& below,
                                                std::string_view key) const {
  const Node* const node = find(key, nullptr);
  const Version* const version =
      node != nullptr && node->key == key ? node->version_at(at) : nullptr;
  return version != nullptr ? version->row : below.get(key);
}

void RecentRows::scan(const Mark& at, const ReadRows& below, std::string_view prefix,
                      std::string_view from, ReadRows::Visitor visit) const {
  const Node* next = find(from, nullptr);
  const auto take = [&] {
    return std::exchange(next, next->next[0].load(std::memory_order_acquire))->version_at(at);
  };
  bool goes_on = true;
  const auto visit_while = [&](const auto& is_due) {
    while (goes_on && next != nullptr && is_due(next->key)) {
      const std::string_view key = next->key;
      if (const Version* const version = take(); version != nullptr && version->row)
        goes_on = visit(key, *version->row);
    }
  };
  below.scan_prefix_from(prefix, from, [&](std::string_view key, std::string_view row) {
    visit_while([key](std::string_view own) { return own < key; });
    if (!goes_on) return false;
    const Version* const version = next != nullptr && next->key == key ? take() : nullptr;
    if (version == nullptr || version->row) goes_on = visit(key, version ? *version->row : row);
    return goes_on;
  });
  visit_while([prefix](std::string_view own) { return own.starts_with(prefix); });
}

const RecentRows::Version* RecentRows::Node::version_at(const Mark& at) const {
  const Version* version = latest.load(std::memory_order_acquire);
  while (version != nullptr && version->batch > at.batch) version = version->earlier;
  return version;
}

RecentRows::Node* RecentRows::find(std::string_view key, Path* path) const {
  std::atomic<Node*>* links = first_.data();
  Node* found = nullptr;
  for (std::size_t level = height_max; level-- > 0;) {
    const Node* const too_far = found;
    for (;; links = found->next) {
      found = links[level].load(std::memory_order_acquire);
      if (found == too_far || found == nullptr || found->key >= key) break;
    }
    if (path != nullptr) (*path)[level] = links + level;
  }
  return found;
}

void* RecentRows::allocate(std::size_t bytes) {
  bytes = (bytes + alignof(Node) - 1) / alignof(Node) * alignof(Node);
  const auto add_block = [this](std::size_t size) {
    memory_bytes_ += size;
    return blocks_.emplace_back(std::make_unique_for_overwrite<char[]>(size)).get();
  };
  if (bytes > free_bytes_) {
    if (bytes > recent_block_bytes / 4) return add_block(bytes);
    free_ = add_block(recent_block_bytes);
    free_bytes_ = recent_block_bytes;
  }
  free_bytes_ -= bytes;
  return std::exchange(free_, free_ + bytes);
}

std::string_view RecentRows::keep(std::string_view bytes) {
  auto* const copy = static_cast<char*>(allocate(bytes.size()));
  bytes.copy(copy, bytes.size());
  return {copy, bytes.size()};
}

}  // namespace conclave::daemon
