#include <ostream>

#include "base/run/clock.h"
#include "base/run/file.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/cluster/tls_files.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view ca_usage = R"(Usage: conclave tls ca create [flags]

  Creates a certificate authority (CA) for a cluster. All agents and clients need
  consul-agent-ca.pem. consul-agent-ca-key.pem is only used to sign new certificates, so store it
  somewhere safe, off the cluster.

      $ conclave tls ca create
      ==> Saved consul-agent-ca.pem
      ==> Saved consul-agent-ca-key.pem

Flags:

)";

constexpr std::uint64_t ca_days = 5 * 365;
constexpr Nanos days_of_zero = std::chrono::hours(24 * 365);

std::vector<FlagSpec> ca_flags() {
  return {
      {"additional-name-constraint", false,
       "with -name-constraint: another domain that the CA may sign for; may be repeated"},
      {"cluster-id", false, "ID of the cluster, for the URI spiffe://<id>.<domain>"},
      {"common-name", false, "common name of the CA"},
      {"days", false, "validity period in days [1825]"},
      {"domain", false, "domain of the cluster [consul]"},
      {"name-constraint", true, "restrict the CA to localhost and the domain"},
  };
}

Result<CaRequest> read_ca_request(const ParsedFlags& flags, const std::string& domain) {
  CaRequest request;
  request.common_name = flags.value("common-name").value_or("");
  const std::string cluster = flags.value("cluster-id").value_or("");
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

}  // namespace

int run_tls_ca_create(Terminal& terminal, const Arguments& arguments) {
  const std::vector<FlagSpec> specs = ca_flags();
  const auto flags = parse_flags(specs, arguments);
  if (!flags) {
    terminal.err << flags.error().message << "\n" << ca_usage << describe_flags(specs);
    return exit_failed;
  }
  if (flags->help()) {
    terminal.out << ca_usage << describe_flags(specs);
    return exit_ok;
  }
  const std::string domain = flags->value("domain").value_or("consul");
  const TlsFileNames names{domain + "-agent-ca.pem", domain + "-agent-ca-key.pem"};
  for (const std::string& name : {names.certificate, names.key}) {
    if (path_exists(name)) return complain(terminal, name + " already exists.");
  }
  if (!flags->positionals().empty()) {
    return complain(terminal, "Unexpected extra argument: " + flags->positionals().front());
  }
  const auto request = read_ca_request(*flags, domain);
  if (!request) return complain(terminal, request.error().message);
  const auto created = make_ca(*request, system_clock().wall_now());
  if (!created) return complain(terminal, created.error().message);
  const auto saved = save(*created, names, terminal.out);
  return saved ? exit_ok : complain(terminal, saved.error().message);
}

}  // namespace conclave::cli
