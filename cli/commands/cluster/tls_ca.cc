#include <ostream>

#include "base/run/clock.h"
#include "base/run/file.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/cluster/tls_files.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view ca_usage = R"(Usage: conclave tls ca create [flags]

  Makes a certificate authority for a cluster: consul-agent-ca.pem, which all agents and clients
  need, and consul-agent-ca-key.pem, which only signs new certificates and is best kept elsewhere.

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
       "with -name-constraint: another domain that it may sign for; may be repeated"},
      {"cluster-id", false, "ID of the cluster, for the URI spiffe://<id>.<domain>"},
      {"common-name", false, "common name of the authority"},
      {"days", false, "for how many days it is valid [1825]"},
      {"domain", false, "domain of the cluster [consul]"},
      {"name-constraint", true, "let it sign for localhost and the domain only"},
  };
}

Result<CaRequest> read_wish(const ParsedFlags& flags, const std::string& domain) {
  CaRequest wish;
  wish.common_name = flags.value("common-name").value_or("");
  const std::string cluster = flags.value("cluster-id").value_or("");
  if (!cluster.empty()) wish.uri = "spiffe://" + cluster + "." + domain;
  wish.domains = flags.all("additional-name-constraint");
  if (flags.is_on("name-constraint")) {
    wish.domains.insert(wish.domains.end(), {domain, "localhost"});
  } else if (!wish.domains.empty()) {
    return refuse("-additional-name-constraint needs -name-constraint");
  }
  CONCLAVE_TRY_ASSIGN(wish.valid_for, read_days(flags, ca_days));
  // As Consul understands it.
  if (wish.valid_for == Nanos{}) wish.valid_for = days_of_zero;
  return wish;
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
  const auto wish = read_wish(*flags, domain);
  if (!wish) return complain(terminal, wish.error().message);
  const auto made = make_ca(*wish, system_clock().wall_now());
  if (!made) return complain(terminal, made.error().message);
  const auto saved = save(*made, names, terminal.out);
  return saved ? exit_ok : complain(terminal, saved.error().message);
}

}  // namespace conclave::cli
