#pragma once

/// Indented and compressed forms of bodies that responses share, so that each is made once and not
/// for every client. A router has its own; on its loop.

#include <boost/container_hash/hash.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "api/http/message.h"
#include "base/run/lru_cache.h"
#include "base/run/metrics.h"

namespace conclave::api {

class EncodingCache {
 public:
  /// Together. The least recently asked for are dropped first, and those of bodies that are gone.
  static constexpr std::size_t bytes_max = 32 << 20;

  /// Shows how many bytes there are.
  void show(Gauge& bytes) { shown_ = &bytes; }

  SharedBody indented(const SharedBody& body) { return find(body, Kind::indented); }
  SharedBody compressed(const SharedBody& body) { return find(body, Kind::compressed); }

 private:
  enum class Kind : std::uint8_t { indented, compressed };
  /// The address counts while `of` lives.
  using Key = std::pair<const std::string*, Kind>;
  struct Encoded {
    std::weak_ptr<const std::string> of;
    SharedBody body;
  };
  using Cache = LruCache<Key, Encoded, boost::hash<Key>>;

  SharedBody find(const SharedBody& body, Kind kind);
  void drop(const Cache::Entry& entry);

  std::size_t bytes_ = 0;
  Cache entries_;
  Gauge* shown_ = nullptr;
};

}  // namespace conclave::api
