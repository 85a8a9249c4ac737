#include "base/run/clock.h"
#include "base/run/file.h"
#include "cli/commands/cluster/tls_files.h"
#include "cli/commands/command.h"

namespace conclave::cli {
namespace {

constexpr std::uint64_t ca_days = 5 * 365;
constexpr Nanos days_of_zero = std::chrono::hours(24 * 365);

Result<CaRequest> read_ca_request(const ParsedFlags& flags, const std::string& domain) {
  CaRequest request;
  request.common_name = flags.text("common-name");
  const std::string cluster = flags.text("cluster-id");
  if (!cluster.empty()) request.uri = "spiffe://" + cluster + "." + domain;
  request.domains = flags.all("additional-name-constraint");
  if (flags.is_on("name-constraint")) {
    request.domains.insert(request.domains.end(), {domain, "localhost"});
  } else if (!request.domains.empty()) {
    return refuse("-additional-name-constraint needs -name-constraint");
  }
  CONCLAVE_TRY_ASSIGN(request.valid_for, read_days(flags, ca_days));
  // Like Consul, treat -days=0 as one year.
  if (request.valid_for == Nanos{}) request.valid_for = days_of_zero;
  return request;
}

Result<int> run_tls_ca_create(const Invocation& call) {
  const std::string domain = call.flags.value("domain").value_or("consul");
  const TlsFileNames names{domain + "-agent-ca.pem", domain + "-agent-ca-key.pem"};
  for (const std::string& name : {names.certificate, names.key}) {
    if (path_exists(name)) return refuse(name + " already exists.");
  }
  CONCLAVE_TRY_ASSIGN(const auto request, read_ca_request(call.flags, domain));
  CONCLAVE_TRY_ASSIGN(const auto created, make_ca(request, system_clock().wall_now()));
  CONCLAVE_TRY(save(created, names, call.out));
  return exit_ok;
}

const DeclaredCommand tls_ca_create_command({
    .name = "tls ca create",
    .summary = "Create a certificate authority for the cluster",
    .help = R"(
  Creates a certificate authority (CA) for a cluster. All agents and clients need
  consul-agent-ca.pem. consul-agent-ca-key.pem is only used to sign new certificates, so store it
  somewhere safe, off the cluster.

      $ conclave tls ca create
      ==> Saved consul-agent-ca.pem
      ==> Saved consul-agent-ca-key.pem)",
    .flags = {{"additional-name-constraint", false,
               "with -name-constraint: another domain that the CA may sign for; may be repeated"},
              {"cluster-id", false, "ID of the cluster, for the URI spiffe://<id>.<domain>"},
              {"common-name", false, "common name of the CA"},
              {"days", false, "validity period in days [1825]"},
              {"domain", false, "domain of the cluster [consul]"},
              {"name-constraint", true, "restrict the CA to localhost and the domain"}},
    .arguments = {.too_many = "Unexpected extra argument: {value}"},
    .needs_client = false,
    .run = run_tls_ca_create,
});

}  // namespace
}  // namespace conclave::cli
