#pragma once

/// Who asks a server for something. Every read and every write takes a Requester, whatever the
/// protocol it came by: his token decides what he sees (permitted_rows.h) and what he may write
/// (command_permissions.h).

#include <string>

namespace conclave::api {
struct AuditEntry;  ///< api/audit/entry.h
}

namespace conclave::daemon {

struct Requester {
  /// The node whose agent was asked: this server's own, or that of the agent that passed it on.
  std::string node;
  std::string node_id;  ///< Of an agent that passed it on, else "".
  std::string address;  ///< IP of the client, as its connection says.
  std::string token;    ///< The secret; "" = none.
  /// Subject of the certificate that the client has shown over HTTPS; "" = none.
  std::string certificate = {};
  /// The datacenter that the request is for; "" = this one. See route() in admitted.h.
  std::string datacenter = {};
  /// Of his request, while it is answered; nullptr: there is no audit log.
  api::AuditEntry* audit = nullptr;
};

}  // namespace conclave::daemon
