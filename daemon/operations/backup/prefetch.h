#pragma once

/// Fetches the next objects of a list on threads of their own, while the caller works on one. A
/// distant bucket then costs one round trip for many objects. Its destructor waits for them.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "base/core/result.h"

namespace conclave::daemon::backup {

template <class T>
class Prefetch {
 public:
  struct Wanted {
    std::size_t number = 0;
    std::uint64_t bytes = 0;
  };

  /// `wanted`: the objects that the caller expects to take, in ascending order. With `threads` 0,
  /// take() fetches each itself.
  Prefetch(std::vector<Wanted> wanted, std::size_t threads,
           std::function<Result<T>(std::size_t)> fetch)
      : wanted_(std::move(wanted)), threads_(threads), fetch_(std::move(fetch)) {}

  /// Numbers must ascend. They may skip wanted objects, and name others.
  Result<T> take(std::size_t number) {
    while (!begun_.empty() && begun_.begin()->first < number) std::ignore = end(begun_.begin());
    while (next_ < wanted_.size() && wanted_[next_].number < number) ++next_;
    for (; next_ < wanted_.size() && begun_.size() < threads_ && bytes_ < bytes_max; ++next_) {
      const Wanted one = wanted_[next_];
      begun_.emplace(one.number,
                     Begun{std::async(std::launch::async, fetch_, one.number), one.bytes});
      bytes_ += one.bytes;
    }
    const auto own = begun_.find(number);
    return own == begun_.end() ? fetch_(number) : end(own);
  }

 private:
  static constexpr std::uint64_t bytes_max = 64 << 20;
  struct Begun {
    std::future<Result<T>> result;
    std::uint64_t bytes = 0;
  };

  Result<T> end(typename std::map<std::size_t, Begun>::iterator one) {
    Result<T> result = one->second.result.get();
    bytes_ -= one->second.bytes;
    begun_.erase(one);
    return result;
  }

  const std::vector<Wanted> wanted_;
  const std::size_t threads_;
  const std::function<Result<T>(std::size_t)> fetch_;
  std::size_t next_ = 0;  ///< In `wanted_`.
  std::map<std::size_t, Begun> begun_;
  std::uint64_t bytes_ = 0;
};

}  // namespace conclave::daemon::backup
