#pragma once

/// The messages of etcd's Auth service.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/etcd/kv.h"

namespace conclave::api::etcd {

enum class PermissionType : std::uint32_t { read, write, read_write };
constexpr auto names_of(PermissionType) { return std::array{"READ", "WRITE", "READWRITE"}; }

struct RolePermission {
  PermissionType perm_type = {};
  std::string key = {};
  std::string range_end = {};

  friend bool operator==(const RolePermission&, const RolePermission&) = default;
  static constexpr auto fields() {
    using M = RolePermission;
    return FieldTable{field(1, "permType", &M::perm_type), field(2, "key", &M::key),
                      field(3, "range_end", &M::range_end)};
  }
};

struct AuthStatusResponse {
  ResponseHeader header = {};
  bool enabled = false;
  std::uint64_t auth_revision = 0;

  static constexpr auto fields() {
    using M = AuthStatusResponse;
    return FieldTable{field(1, "header", &M::header), field(2, "enabled", &M::enabled),
                      field(3, "authRevision", &M::auth_revision)};
  }
};

struct PasswordRequest {
  Text name = {};
  Text password = {};
  Text hashed_password = {};  ///< A bcrypt hash in base64.

  static constexpr auto fields() {
    using M = PasswordRequest;
    return FieldTable{field(1, "name", &M::name), field(2, "password", &M::password),
                      field(3, "hashedPassword", &M::hashed_password)};
  }
};

struct AuthenticateResponse {
  ResponseHeader header = {};
  Text token = {};

  static constexpr auto fields() {
    using M = AuthenticateResponse;
    return FieldTable{field(1, "header", &M::header), field(2, "token", &M::token)};
  }
};

struct UserAddOptions {
  bool no_password = false;

  static constexpr auto fields() {
    return FieldTable{field(1, "no_password", &UserAddOptions::no_password)};
  }
};

struct UserAddRequest {
  Text name = {};
  Text password = {};
  UserAddOptions options = {};
  Text hashed_password = {};

  static constexpr auto fields() {
    using M = UserAddRequest;
    return FieldTable{field(1, "name", &M::name), field(2, "password", &M::password),
                      field(3, "options", &M::options),
                      field(4, "hashedPassword", &M::hashed_password)};
  }
};

struct NameRequest {
  Text name = {};

  static constexpr auto fields() { return FieldTable{field(1, "name", &NameRequest::name)}; }
};

struct RoleRequest {
  Text role = {};

  static constexpr auto fields() { return FieldTable{field(1, "role", &RoleRequest::role)}; }
};

struct UserGrantRoleRequest {
  Text user = {};
  Text role = {};

  static constexpr auto fields() {
    using M = UserGrantRoleRequest;
    return FieldTable{field(1, "user", &M::user), field(2, "role", &M::role)};
  }
};

struct UserRevokeRoleRequest {
  Text name = {};
  Text role = {};

  static constexpr auto fields() {
    using M = UserRevokeRoleRequest;
    return FieldTable{field(1, "name", &M::name), field(2, "role", &M::role)};
  }
};

struct UsersResponse {
  ResponseHeader header = {};
  std::vector<Text> users = {};

  static constexpr auto fields() {
    using M = UsersResponse;
    return FieldTable{field(1, "header", &M::header), field(2, "users", &M::users)};
  }
};

struct RolesResponse {
  ResponseHeader header = {};
  std::vector<Text> roles = {};

  static constexpr auto fields() {
    using M = RolesResponse;
    return FieldTable{field(1, "header", &M::header), field(2, "roles", &M::roles)};
  }
};

struct RoleGrantPermissionRequest {
  Text name = {};
  std::optional<RolePermission> perm = {};

  static constexpr auto fields() {
    using M = RoleGrantPermissionRequest;
    return FieldTable{field(1, "name", &M::name), field(2, "perm", &M::perm)};
  }
};

struct RoleRevokePermissionRequest {
  Text role = {};
  std::string key = {};
  std::string range_end = {};

  static constexpr auto fields() {
    using M = RoleRevokePermissionRequest;
    return FieldTable{field(1, "role", &M::role), field(2, "key", &M::key),
                      field(3, "range_end", &M::range_end)};
  }
};

struct PermissionsResponse {
  ResponseHeader header = {};
  std::vector<RolePermission> perm = {};

  static constexpr auto fields() {
    using M = PermissionsResponse;
    return FieldTable{field(1, "header", &M::header), field(2, "perm", &M::perm)};
  }
};

}  // namespace conclave::api::etcd

template <>
inline constexpr std::uint64_t conclave::api::enum_end<conclave::api::etcd::PermissionType> = 3;
