#include "daemon/ports/etcd/service/keyspace.h"

#include "daemon/core/request/authorization/permissions.h"

namespace conclave::daemon::etcd {

Keyspace::Keyspace(AccessContext& access, LargeReads& large, const Shared& shared)
    : Shared(shared),
      context(access),
      large_reads(large),
      feed(access.loop, Guard::open(access.reader),
           access.metrics.gauge("conclave.etcd.watchers", "Watchers of the etcd keyspace")),
      changed(access.loop),
      password_checks(access.loop, access.clock) {}

void Keyspace::publish(const ChangeSet& changes) {
  if (!changes.changed_etcd && !changes.is_restore()) return;
  if (changes.is_restore()) feed.forget_log();
  feed.read_soon();
  changed.notify_all();
}

Summary Keyspace::summary() const { return read_summary(whole_state(context).rows()); }

GrpcStatus status_of(const Error& error) {
  if (error.reason == Reason::no_space && error.code == ErrorCode::too_large)
    return {GrpcCode::resource_exhausted, error.message};
  if (error.reason == Reason::no_space) return status_of(EtcdError::no_space);
  if (error.reason == Reason::token_not_found) return status_of(EtcdError::invalid_token);
  if (error.reason == Reason::cancelled) return {GrpcCode::cancelled, "context canceled"};
  if (error.reason == Reason::deadline_exceeded)
    return {GrpcCode::deadline_exceeded, error.message};
  switch (error.code) {
    case ErrorCode::denied:
      return status_of(EtcdError::permission_denied);
    case ErrorCode::too_large:
      if (error.reason != Reason::feature_level_too_low)
        return status_of(EtcdError::request_too_large);
      return {GrpcCode::failed_precondition, error.message};
    case ErrorCode::too_many:
      return status_of(EtcdError::too_many_requests);
    case ErrorCode::no_leader:
    case ErrorCode::unknown_outcome:
      return status_of(EtcdError::timed_out);
    default:
      return {GrpcCode::unavailable, "etcdserver: " + error.message};
  }
}

}  // namespace conclave::daemon::etcd
