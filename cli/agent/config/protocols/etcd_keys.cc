#include "cli/agent/config/key_tables.h"

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr KeyEntry etcd_entries[] = {
    {"etcd.advertise_url", text, implemented, "",
     "URL of this server in the list of members; by default derived from addresses.etcd"},
    {"etcd.auto_compaction_retention", duration, implemented, "\"0s\"",
     "compact history that is older than this; 0 = never"},
    {"etcd.auto_compaction_revisions", integer, implemented, "0",
     "compact all but this many revisions; 0 = never"},
    {"etcd.max_conns_per_client", integer, implemented, "4096",
     "maximum connections from one address; 0 = no limit"},
    {"etcd.max_history_bytes", integer, implemented, "1073741824",
     "compact history beyond this size once it is ten minutes old; 0 = no limit"},
    {"etcd.max_request_bytes", integer, implemented, "1572864",
     "maximum size of a write, up to 3 MiB"},
    {"etcd.max_txn_ops", integer, implemented, "128", "maximum operations in a transaction"},
    {"etcd.progress_notify_interval", duration, implemented, "\"10m\"",
     "time between progress notifications to quiet watches"},
};

}  // namespace

std::span<const KeyEntry> etcd_keys() { return etcd_entries; }

}  // namespace conclave::cli
