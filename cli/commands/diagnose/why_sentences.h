#pragma once

/// What `conclave why` says about a service, node, key or lock: one paragraph each, from plain
/// data. Pure.

#include <optional>
#include <string>
#include <vector>

#include "api/model/catalog.h"
#include "api/model/kv.h"
#include "api/model/lock.h"
#include "api/model/member.h"
#include "base/core/duration.h"
#include "cli/commands/diagnose/history_events.h"

namespace conclave::cli {

/// What every answer may need.
struct WhyContext {
  std::string agent;  ///< Its address, for commands.
  Nanos now{};        ///< Unix time.
  std::vector<HistoryEvent>
      events;  ///< What happened to it, the oldest first, as far as it is known.
};

std::string why_service(const std::vector<api::ServiceEntry>& instances, const WhyContext& context);

struct NodeStory {
  std::string name;
  std::optional<api::Node> node;                ///< In the catalog.
  std::optional<api::MemberStatus> membership;  ///< nullopt: no agent runs there.
  std::vector<api::HealthCheck> checks;         ///< Of the node and its services.
  std::vector<std::string> services;            ///< Names, each once.
};
std::string why_node(const NodeStory& story, const WhyContext& context);

struct KeyStory {
  api::KvEntry entry;
  std::optional<api::Session> session;  ///< The holder; nullopt: it has just ended, or is hidden.
};
std::string why_key(const KeyStory& story, const WhyContext& context);
/// Of a key that does not exist. "" if nobody knows that it ever did.
std::string why_no_key(const std::string& key, const WhyContext& context);

std::string why_lock(const api::LockInfo& lock, const WhyContext& context);

}  // namespace conclave::cli
