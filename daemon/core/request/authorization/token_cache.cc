#include "daemon/core/request/authorization/token_cache.h"

#include <algorithm>
#include <utility>

namespace conclave::daemon {

const CachedGrant* TokenCache::find(const std::string& secret, std::uint64_t changes, Nanos now) {
  if (changes != changes_) {
    by_secret_.clear();
    changes_ = changes;
  }
  const auto found = by_secret_.find(secret);
  if (found == by_secret_.end() || found->second.grant->expires_at <= now) return nullptr;
  return &found->second;
}

const CachedGrant& TokenCache::insert(const std::string& secret, CachedGrant grant) {
  if (by_secret_.size() >= capacity) by_secret_.clear();
  grant.view = view_of(grant.grant);
  return by_secret_[secret] = std::move(grant);
}

RegistryView TokenCache::view_of(const api::SharedGrant& grant) {
  const api::Permissions& permissions = grant->permissions;
  if (permissions.allow_all(api::Resource::node, api::Level::read) &&
      permissions.allow_all(api::Resource::service, api::Level::read)) {
    return nullptr;
  }
  const auto equal =
      std::ranges::find_if(views_, [&](const RegistryView& view) { return *view == permissions; });
  if (equal != views_.end()) return *equal;
  if (views_.size() >= views_max) views_.clear();
  return views_.emplace_back(grant, &permissions);
}

}  // namespace conclave::daemon
