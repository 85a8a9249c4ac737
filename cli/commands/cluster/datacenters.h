#pragma once

/// What several commands show about other datacenters.

#include <ostream>

#include "api/model/federation_report.h"
#include "cli/commands/client_flags.h"

namespace conclave::cli {

Result<api::FederationReport> read_federation_report(const AgentClient& client);

/// Fails if a link depends on the `encrypt` key or the CA that the datacenters share.
Result<void> check_links_survive_securing(const AgentClient& client);
/// Fails if -datacenter names another one than the agent's.
Result<void> check_own_datacenter(const AgentClient& client, const ParsedFlags& flags);

/// Prints the tables of datacenters and mirrors, if there are any. The second returns whether all
/// of them follow their sources.
void show_datacenters(std::ostream& out, const api::FederationReport& report);
bool show_mirrors(std::ostream& out, const api::FederationReport& report);

}  // namespace conclave::cli
