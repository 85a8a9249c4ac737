#include "api/formats/etcd/snapshot_writer.h"

#include <map>
#include <string>

#include "api/grpc/protobuf.h"
#include "base/core/bytes.h"

namespace conclave::api::etcd {
namespace {

std::string big_endian(std::uint64_t number) {
  std::string bytes;
  append_u64_be(bytes, number);
  return bytes;
}

std::string place_of(std::int64_t revision, std::uint64_t sub) {
  return big_endian(static_cast<std::uint64_t>(revision)) + "_" + big_endian(sub);
}

}  // namespace

Result<void> SnapshotWriter::add(const KeyValueView& kv) {
  if (std::exchange(revision_, kv.mod_revision) != kv.mod_revision) next_sub_ = 0;
  std::string place = place_of(revision_, next_sub_++);
  if (kv.version != 0) return file_.put(key_bucket, std::move(place), encode_protobuf(kv));
  return file_.put(key_bucket, place + "t", encode_protobuf(KeyValueView{.key = kv.key}));
}

Result<std::uint64_t> SnapshotWriter::finish(const SnapshotFacts& facts) {
  std::map<std::string_view, std::map<std::string, std::string>> buckets;
  for (const std::string_view name : {key_bucket, lease_bucket, user_bucket, role_bucket})
    buckets[name];
  for (const std::string_view name : {"alarm", "cluster", "members", "members_removed"})
    buckets[name];
  auto& meta = buckets[meta_bucket];
  meta.emplace(applied_index_key, big_endian(facts.applied_index));
  if (const auto compacted = revision_ < facts.revision ? facts.revision : facts.compacted) {
    meta.emplace(compaction_begun_key, place_of(compacted, 0));
    meta.emplace(compaction_ended_key, place_of(compacted, 0));
  }
  buckets[auth_bucket].emplace(auth_enabled_key, std::string(1, facts.access.is_enabled ? 1 : 0));
  buckets[auth_bucket].emplace(auth_revision_key, big_endian(facts.access.revision));
  for (const StoredLease& lease : facts.leases)
    buckets[lease_bucket][big_endian(static_cast<std::uint64_t>(lease.id))] =
        encode_protobuf(lease);
  for (StoredUser user : facts.access.users) {
    user.options.no_password = user.password_hash.empty();
    buckets[user_bucket][user.name] = encode_protobuf(user);
  }
  for (const StoredRole& role : facts.access.roles)
    buckets[role_bucket][role.name] = encode_protobuf(role);
  for (const auto& [name, rows] : buckets) {
    file_.add_bucket(name);
    for (const auto& [key, value] : rows) CONCLAVE_TRY(file_.put(name, key, value));
  }
  return file_.finish();
}

}  // namespace conclave::api::etcd
