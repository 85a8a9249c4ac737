#include "daemon/ports/zookeeper/connection/output.h"

#include <utility>

namespace conclave::daemon::zookeeper {
namespace {

constexpr std::size_t taken_bytes_max = 32 << 10;

}  // namespace

void Output::append(SharedBytes bytes) {
  shared_size_ += tail_.size() + bytes->size();
  if (!tail_.empty())
    shared_.push_back(std::make_shared<const std::string>(std::exchange(tail_, {})));
  if (!bytes->empty()) shared_.push_back(std::move(bytes));
}

void Output::take(std::string& into) {
  if (shared_.empty()) return into.swap(tail_);
  into.assign(*shared_.front(), taken_, taken_bytes_max);
  taken_ += into.size();
  shared_size_ -= into.size();
  if (taken_ < shared_.front()->size()) return;
  shared_.pop_front();
  taken_ = 0;
}

std::size_t Output::memory_bytes() const {
  std::size_t bytes = tail_.size();
  for (const SharedBytes& one : shared_)
    bytes += one->size() / static_cast<std::size_t>(one.use_count());
  return bytes;
}

}  // namespace conclave::daemon::zookeeper
