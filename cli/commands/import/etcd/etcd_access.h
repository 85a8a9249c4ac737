#pragma once

/// Gives a Conclave the users and roles of an etcd, through the Auth service.

#include <string>
#include <vector>

#include "api/formats/etcd/schema.h"
#include "base/core/result.h"
#include "cli/commands/import/etcd/etcd_store.h"

namespace conclave::cli {

/// The source's hashes reveal no password to log in with. So once authentication is on, the import
/// works as a user of its own, with the role root and a random password.
class AccessCopy {
 public:
  explicit AccessCopy(EtcdStore& to) : to_(to) {}
  /// Deletes the import's user, if it still can.
  ~AccessCopy();
  AccessCopy(const AccessCopy&) = delete;
  AccessCopy& operator=(const AccessCopy&) = delete;

  /// Turns authentication on if the source has it on, and never off. Then makes the source's users
  /// and roles the same at the destination, and deletes those that only an earlier call had.
  Result<void> update(const api::etcd::StoredAccess& source);
  /// Deletes the import's user. It is the last call on the store.
  Result<void> end();

 private:
  Result<void> close_destination();

  EtcdStore& to_;
  api::etcd::StoredAccess copied_;
  bool has_own_user_ = false;
};

/// Deletes the user that an interrupted import has left, if there is one.
Result<void> delete_import_user(EtcdStore& store);
/// The names of the users, without the one that an interrupted import has left.
Result<std::vector<std::string>> list_etcd_users(EtcdStore& store);

}  // namespace conclave::cli
