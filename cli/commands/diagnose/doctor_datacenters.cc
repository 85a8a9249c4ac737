#include "cli/commands/diagnose/doctor_datacenters.h"

#include <fmt/format.h>

#include "base/core/printable.h"

namespace conclave::cli {
namespace {

/// Names of datacenters need no quoting in a shell.
Finding mirror_finding(const api::MirrorStatus& mirror) {
  const std::string source = printable(mirror.datacenter);
  const std::string age = format_duration(std::chrono::seconds(mirror.age_ms / 1000));
  if (mirror.status != "stopped") {
    return {false,
            fmt::format("The mirror of {} is {}: its data is {} old.", source,
                        printable(mirror.status), age),
            "conclave mirror list"};
  }
  return {true,
          fmt::format("The mirror of {} has stopped, and its data is {} old: {}.", source, age,
                      printable(mirror.problem)),
          "conclave mirror resync -from " + source};
}

}  // namespace

std::vector<Finding> datacenter_findings(const DoctorFacts& facts) {
  const api::FederationReport& report = facts.federation;
  std::vector<Finding> findings;
  const api::AutopilotState state = facts.servers.value_or(api::AutopilotState{});
  for (const auto& [id, server] : state.servers) {
    if (!server.read_replica || server.status == "non-voter") continue;
    findings.push_back(
        {false,
         fmt::format(
             "{} is a read replica, but keeps its vote until enough other voters are healthy.",
             printable(server.name)),
         "conclave operator autopilot state"});
  }
  const std::string status = "conclave cluster status";
  for (const api::DatacenterStatus& other : report.datacenters) {
    const std::string name = printable(other.name);
    if (!other.is_up) {
      const std::string remedy =
          other.name == report.primary
              ? "move-primary -force DATACENTER` and then `conclave cluster unlink"
              : "unlink";
      findings.push_back({true,
                          fmt::format("Datacenter {0} cannot be reached ({1}). If it is gone for "
                                      "good, run `conclave cluster {2} {0}`.",
                                      name, printable(other.problem), remedy),
                          status});
    } else if (other.servers_up < other.servers) {
      findings.push_back({false,
                          fmt::format("Only {} of the {} servers of {} can be reached.",
                                      other.servers_up, other.servers, name),
                          "conclave members -wan"});
    }
    if (other.name == report.primary && !other.primary.empty() && other.primary != other.name) {
      findings.push_back(
          {true,
           fmt::format("This datacenter takes {0} for the primary, but {0} follows {1}.", name,
                       printable(other.primary)),
           "conclave cluster move-primary " + printable(other.primary)});
    } else if (other.shares_tokens && !other.primary.empty() && !report.primary.empty() &&
               other.primary != report.primary) {
      findings.push_back(
          {false,
           fmt::format("The primary of {} is {}, but here it is {}, so their tokens differ.", name,
                       printable(other.primary), printable(report.primary)),
           "conclave cluster move-primary DATACENTER"});
    }
  }
  if (!report.replication_problem.empty()) {
    findings.push_back(
        {true,
         fmt::format("ACL objects are not being copied, so revoked tokens may still work here: {}.",
                     printable(report.replication_problem)),
         status});
  }
  for (const api::MirrorStatus& mirror : report.mirrors) {
    if (mirror.status != "following") findings.push_back(mirror_finding(mirror));
  }
  return findings;
}

}  // namespace conclave::cli
