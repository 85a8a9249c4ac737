#include "cli/agent/config/key_tables.h"

#include <algorithm>
#include <vector>

namespace conclave::cli {

std::span<const KeySubject> key_subjects() {
  static const KeySubject subjects[] = {
      {"Identity and role", identity_keys()},
      {"Addresses and ports", network_keys()},
      {"Joining, quorum and encryption", cluster_keys()},
      {"Raft, storage and request limits", server_keys()},
      {"Backups and verification", backup_keys()},
      {"Services, checks and watches", agent_keys()},
      {"DNS", dns_keys()},
      {"The etcd API", etcd_keys()},
      {"The ZooKeeper protocol", zookeeper_keys()},
      {"Access control and TLS", security_keys()},
      {"TLS by listener", tls_keys()},
      {"Metrics", telemetry_keys()},
      {"Service mesh and other products", mesh_keys()},
  };
  return subjects;
}

std::span<const KeyRule> key_rules() {
  static const std::vector<KeyRule> rules = [] {
    std::vector<KeyRule> all;
    for (const KeySubject& subject : key_subjects()) {
      for (const KeyEntry& entry : subject.entries) {
        all.push_back({entry.path, entry.type, entry.key_class, entry.why});
      }
    }
    std::ranges::sort(all, {}, &KeyRule::path);
    return all;
  }();
  return rules;
}

}  // namespace conclave::cli
