#include "daemon/tables/etcd/auth.h"

#include <algorithm>
#include <utility>

#include "daemon/tables/etcd/leases.h"
#include "daemon/tables/key.h"
#include "daemon/tables/row.h"

namespace conclave::daemon::etcd {

std::string auth_key() { return table_key(Table::etcd_auth); }
std::string user_key(std::string_view name) { return named_key(Table::etcd_users, name); }
std::string role_key(std::string_view name) { return named_key(Table::etcd_roles, name); }

AuthState read_auth(const ReadRows& rows) {
  return read_row<AuthState>(rows, auth_key()).value_or(AuthState{});
}

std::optional<UserRow> find_user(const ReadRows& rows, std::string_view name) {
  return read_row<UserRow>(rows, user_key(name));
}

std::optional<RoleRow> find_role(const ReadRows& rows, std::string_view name) {
  return read_row<RoleRow>(rows, role_key(name));
}

Permissions::Permissions(std::vector<RolePermission> permissions, bool is_root)
    : permissions_(std::move(permissions)), is_root_(is_root) {
  std::ranges::sort(permissions_, {}, &RolePermission::key);
}

Permissions Permissions::of_reader() {
  return Permissions({{.range_end = std::string(zero_byte)}}, false);
}

Checked<Permissions> Permissions::of_user(const ReadRows& rows, std::string_view name,
                                          std::uint64_t password_epoch) {
  if (!read_auth(rows).is_enabled) return of_root();
  if (name.empty()) return std::unexpected(EtcdError::user_empty);
  const auto user = find_user(rows, name);
  if (password_epoch != 0 && (!user || user->password_epoch != password_epoch)) {
    return std::unexpected(EtcdError::invalid_token);
  }
  if (!user) return std::unexpected(EtcdError::permission_denied);
  std::vector<RolePermission> permissions;
  for (const std::string& role_name : user->roles) {
    if (role_name == root_name) return of_root();
    const RoleRow role = find_role(rows, role_name).value_or(RoleRow{});
    permissions.insert(permissions.end(), role.permissions.begin(), role.permissions.end());
  }
  return Permissions(std::move(permissions), false);
}

bool Permissions::covers(PermissionType type, const Interval& keys) const {
  if (is_root_) return true;
  std::string uncovered(keys.key);  // The first key that no permission has covered yet.
  for (const RolePermission& permission : permissions_) {
    if (permission.perm_type != type && permission.perm_type != PermissionType::read_write)
      continue;
    const Interval granted = interval_of(permission);
    if (!granted.contains(uncovered)) continue;
    if (granted.is_endless()) return true;
    uncovered = granted.is_single() ? key_after(granted.key) : permission.range_end;
    if (keys.ends_before(uncovered)) return true;
  }
  return false;
}

bool Permissions::covers_lease(PermissionType type, const ReadRows& rows,
                               std::int64_t lease) const {
  bool is_covered = true;
  if (lease == 0 || covers(type, all_keys)) return true;
  visit_leased_keys(rows, lease,
                    [&](std::string_view key) { return is_covered = covers(type, {key}); });
  return is_covered;
}

bool Permissions::covers(const ReadRows& rows, const RequestOp& op) const {
  using enum PermissionType;
  const auto may_change = [this](const Interval& keys, bool reads) {
    return covers(write, keys) && (!reads || covers(read, keys));
  };
  if (op.request_range) return covers(read, interval_of(*op.request_range));
  if (const auto& put = op.request_put) {
    return may_change({put->key}, put->prev_kv) && covers_lease(write, rows, put->lease);
  }
  if (const auto& erase = op.request_delete_range)
    return may_change(interval_of(*erase), erase->prev_kv);
  return covers(rows, op.request_txn.front());
}

bool Permissions::covers(const ReadRows& rows, const TxnRequest& txn) const {
  const auto may_run = [&](const RequestOp& op) { return covers(rows, op); };
  const auto may_compare = [&](const Compare& one) {
    return covers(PermissionType::read, interval_of(one));
  };
  return is_root_ ||
         (std::ranges::all_of(txn.compare, may_compare) &&
          std::ranges::all_of(txn.success, may_run) && std::ranges::all_of(txn.failure, may_run));
}

}  // namespace conclave::daemon::etcd
