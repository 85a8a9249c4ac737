#include "cli/agent/config/key_tables.h"

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr KeyEntry backup_entries[] = {
    {"backup.access_key_id", text, implemented, "",
     "S3 access key; by default servers find credentials as AWS's SDKs do"},
    {"backup.destination", text, implemented, "",
     "directory or s3://bucket/prefix for scheduled backups; the leader's value applies"},
    {"backup.interval", text, implemented, "\"6h\"", "time between snapshots, from 1s to 31d"},
    {"backup.max_age", text, implemented, "\"0s\"",
     "older snapshots are deleted, except the newest; 0s = no limit"},
    {"backup.public_key_file", text, implemented, "",
     "PEM file with the public key or certificate that backups are encrypted for"},
    {"backup.retain", integer, implemented, "28", "number of snapshots to keep, 1 to 1000"},
    {"backup.secret_access_key", text, implemented, "", "secret of the S3 access key"},
    {"backup.ship_interval", text, implemented, "\"5s\"",
     "time between shipments of changes, from 100ms to 1m"},
    {"verification.interval", duration, implemented, "\"24h\"",
     "how often the servers compare their states; 0s = only on `conclave operator verify`"},
};

}  // namespace

std::span<const KeyEntry> backup_keys() { return backup_entries; }

}  // namespace conclave::cli
