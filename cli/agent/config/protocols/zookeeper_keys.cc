#include "cli/agent/config/key_tables.h"

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr KeyEntry zookeeper_entries[] = {
    {"zookeeper.max_conns_per_client", integer, implemented, "4096",
     "maximum connections from one address; 0 = no limit"},
    {"zookeeper.max_request_bytes", integer, implemented, "1048575",
     "maximum size of a request, up to 3 MiB; ZooKeeper's jute.maxbuffer"},
    {"zookeeper.max_session_timeout", duration, implemented, "\"40s\"",
     "longest session timeout that is granted"},
    {"zookeeper.max_sessions_per_client", integer, implemented, "8192",
     "maximum sessions that one address has opened at this server; 0 = no limit"},
    {"zookeeper.min_session_timeout", duration, implemented, "\"4s\"",
     "shortest session timeout that is granted, at least 1s"},
};

}  // namespace

std::span<const KeyEntry> zookeeper_keys() { return zookeeper_entries; }

}  // namespace conclave::cli
