#pragma once

/// What will not work in an import of etcd keys, known before anything is written. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/etcd/moving.h"
#include "api/formats/etcd/schema.h"
#include "cli/commands/import/etcd/etcd_store.h"

namespace conclave::cli {

/// The sizes of what an import would write.
struct EtcdSizes {
  struct Usage {
    api::etcd::PrefixQuota quota;
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;
  };

  std::vector<Usage> quotas = {};
  std::uint64_t keys = 0;
  std::uint64_t key_bytes = 0;      ///< About what the keys take in the state.
  std::uint64_t history_bytes = 0;  ///< And their old versions.
  std::string largest_key = {};
  std::uint64_t largest_bytes = 0;  ///< Of any version, with its key.

  void add_key(std::string_view key, std::uint64_t value_bytes);
  void add_old_version(std::string_view key, std::uint64_t value_bytes);
};

struct EtcdSourceFacts {
  std::uint64_t id = 0;
  std::int64_t revision = 0;
  EtcdSizes sizes = {};
  std::optional<Gate> gate = {};  ///< A file does not tell.
  bool uses_tls = false;
  bool lacks_checksum = false;
  bool wants_history = false;
  bool has_authentication = false;
  /// Its users and roles if they are copied, or else why they are not. "" = it has none.
  std::optional<api::etcd::StoredAccess> access = {};
  std::string why_no_access = {};
};

struct EtcdDestinationFacts {
  /// nullopt for an etcd, and for Conclave 0.3.0.
  std::optional<api::etcd::ImportStatus> status = {};
  Gate gate = Gate::nothing;
  bool uses_tls = false;
  std::vector<std::string> users = {};
  /// Of an import by ordinary writes: the keys that are in its way.
  std::optional<std::uint64_t> present_keys = {};
};

struct EtcdFinding {
  bool stops = false;  ///< False: the import goes on.
  std::string text;
};

/// `allows_open`: the operator accepts a destination that is more open than the source.
std::vector<EtcdFinding> check_etcd_import(const EtcdSourceFacts& from,
                                           const EtcdDestinationFacts& to, bool allows_open);

}  // namespace conclave::cli
