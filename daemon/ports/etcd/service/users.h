#pragma once

/// The Auth service: logins, users and roles. Changes need root.

#include "api/etcd/auth.h"
#include "daemon/ports/etcd/service/keyspace.h"

namespace conclave::daemon::etcd {

// These two are open to every client.
Task<GrpcResult<AuthenticateResponse>> authenticate(Keyspace* keyspace, const Client* client,
                                                    PasswordRequest request);
Task<GrpcResult<AuthStatusResponse>> auth_status(Keyspace* keyspace, const Client* client,
                                                 EmptyMessage request);

Task<GrpcResult<HeaderResponse>> enable_auth(Keyspace* keyspace, const Client* client,
                                             EmptyMessage request);
Task<GrpcResult<HeaderResponse>> disable_auth(Keyspace* keyspace, const Client* client,
                                              EmptyMessage request);
Task<GrpcResult<HeaderResponse>> delete_user(Keyspace* keyspace, const Client* client,
                                             NameRequest request);
Task<GrpcResult<HeaderResponse>> grant_role(Keyspace* keyspace, const Client* client,
                                            UserGrantRoleRequest request);
Task<GrpcResult<HeaderResponse>> revoke_role(Keyspace* keyspace, const Client* client,
                                             UserRevokeRoleRequest request);
Task<GrpcResult<HeaderResponse>> add_role(Keyspace* keyspace, const Client* client,
                                          NameRequest request);
Task<GrpcResult<HeaderResponse>> delete_role(Keyspace* keyspace, const Client* client,
                                             RoleRequest request);
Task<GrpcResult<HeaderResponse>> revoke_permission(Keyspace* keyspace, const Client* client,
                                                   RoleRevokePermissionRequest request);
Task<GrpcResult<HeaderResponse>> grant_permission(Keyspace* keyspace, const Client* client,
                                                  RoleGrantPermissionRequest request);
Task<GrpcResult<HeaderResponse>> add_user(Keyspace* keyspace, const Client* client,
                                          UserAddRequest request);
Task<GrpcResult<HeaderResponse>> change_password(Keyspace* keyspace, const Client* client,
                                                 PasswordRequest request);

// A user may read itself and its own roles.
Task<GrpcResult<RolesResponse>> get_user(Keyspace* keyspace, const Client* client,
                                         NameRequest request);
Task<GrpcResult<PermissionsResponse>> get_role(Keyspace* keyspace, const Client* client,
                                               RoleRequest request);
Task<GrpcResult<UsersResponse>> list_users(Keyspace* keyspace, const Client* client,
                                           EmptyMessage request);
Task<GrpcResult<RolesResponse>> list_roles(Keyspace* keyspace, const Client* client,
                                           EmptyMessage request);

}  // namespace conclave::daemon::etcd
