#pragma once

/// What tokens grant, kept by a loop, so that it does not have to be looked up for each request.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "api/acl/grant.h"
#include "base/core/duration.h"

namespace conclave::daemon {

/// What a token lets its holder see of nodes, services and checks: the same object for equal
/// permissions. nullptr: everything.
using RegistryView = std::shared_ptr<const api::Permissions>;

struct CachedGrant {
  api::SharedGrant grant;
  std::uint64_t acl_index = 0;  ///< Meta::acl_index of the state that it was made of.
  RegistryView view = nullptr;  ///< Put in by keep().
};

class TokenCache {
 public:
  /// If there are more, all are forgotten.
  static constexpr std::size_t capacity = 4096;
  /// The same for views. Equal permissions may then have two for a while.
  static constexpr std::size_t views_max = 256;

  /// nullptr: it has to be looked up. `changes`: how often anything of access control has changed;
  /// what was kept before the last time does not count any more. `now` is Unix time.
  const CachedGrant* find(const std::string& secret, std::uint64_t changes, Nanos now);
  const CachedGrant& keep(const std::string& secret, CachedGrant grant);

 private:
  RegistryView view_of(const api::SharedGrant& grant);

  std::uint64_t changes_ = 0;
  std::unordered_map<std::string, CachedGrant> by_secret_;
  std::vector<RegistryView> views_;
};

}  // namespace conclave::daemon
