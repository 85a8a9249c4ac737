// `conclave doctor`: queries the agent, inspects local files, and reports problems.

#include <fmt/format.h>
#include <pwd.h>
#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <system_error>

#include "api/codec/indent.h"
#include "api/codec/writer.h"
#include "api/etcd/reports.h"
#include "api/model/catalog.h"
#include "api/zookeeper/reports.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/run/clock.h"
#include "base/run/file.h"
#include "cli/commands/cluster/datacenters.h"
#include "cli/commands/command.h"
#include "cli/commands/diagnose/doctor_backups.h"
#include "cli/commands/diagnose/doctor_rules.h"

namespace conclave::cli {
namespace {

/// An unhealthy agent may accept a request and never respond.
constexpr Nanos doctor_timeout = std::chrono::seconds(10);
constexpr std::string_view usual_configuration = "/etc/conclave";
constexpr std::string_view usual_data_dir = "/var/lib/conclave";
/// Maximum number of files checked in a data directory.
constexpr int files_max = 10'000;

/// Parses an HTTP `Date` header, which has a resolution of one second.
std::optional<Nanos> read_date(std::string_view text) {
  std::tm parts{};
  if (::strptime(std::string(text).c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts) == nullptr) {
    return std::nullopt;
  }
  return std::chrono::seconds(::timegm(&parts));
}

/// Returns the smallest clock skew that explains a `date` received between `before` and `after`.
Nanos certainly_ahead(Nanos date, Nanos before, Nanos after) {
  const Nanos at_least = date - after;
  const Nanos at_most = date + std::chrono::seconds(1) - before;
  if (at_least > Nanos{}) return at_least;
  return std::min(at_most, Nanos{});
}

std::string owner_name(uid_t user) {
  const passwd* entry = ::getpwuid(user);
  return entry == nullptr ? std::to_string(user) : entry->pw_name;
}

void check_owners(LocalFiles& files) {
  struct stat own{};
  if (::stat(files.data_dir.c_str(), &own) != 0) return;
  files.owner = owner_name(own.st_uid);
  if (own.st_uid == 0) return;
  std::error_code error;
  std::filesystem::recursive_directory_iterator at(files.data_dir, error);
  for (int n = 0; !error && at != end(at) && n < files_max; ++n, at.increment(error)) {
    struct stat one{};
    if (::lstat(at->path().c_str(), &one) != 0 || one.st_uid == own.st_uid) continue;
    files.foreign_file = at->path();
    return;
  }
}

class Examination {
 public:
  Examination(Terminal& terminal, const AgentClient& client, const ParsedFlags& flags)
      : terminal_(terminal), client_(client), flags_(flags) {}

  DoctorFacts run() {
    facts_.now = system_clock().wall_now();
    facts_.agent = client_.address();
    check_agent();
    check_files();
    return std::move(facts_);
  }

 private:
  Result<api::ClientResponse> send_get(const AgentClient& client, const std::string& path) {
    return client.with_timeout(doctor_timeout).call("GET", path);
  }

  /// Queries the agent and decodes the response. If that fails, `what` names the missing data in
  /// the report.
  template <class T>
  std::optional<T> read(const std::string& path, std::string_view what) {
    auto decoded = client_.with_timeout(doctor_timeout).get<T>(path);
    if (decoded) return std::move(*decoded);
    // Older versions lack some endpoints.
    if (decoded.error().code == ErrorCode::not_found) return std::nullopt;
    facts_.failed_reads.push_back({.what = std::string(what),
                                   .why = decoded.error().message,
                                   .is_denied = decoded.error().code == ErrorCode::denied});
    return std::nullopt;
  }

  void check_agent() {
    const auto leader = send_get(client_, "/v1/status/leader");
    if (!leader) {
      facts_.agent_error = leader.error().message;
      return;
    }
    if (leader->status != 200) {
      facts_.cut_off = trim_spaces(leader->body);
    } else {
      facts_.has_leader = decode_answer<std::string>(leader->body).value_or("") != "";
    }
    const auto self = read<api::JsonValue>("/v1/agent/self", "The agent");
    if (self) read_self(*self);
    if (auto failure = check_node(client_, name_))
      facts_.failed_reads.push_back(std::move(*failure));
    facts_.members = read<std::vector<api::AgentMember>>("/v1/agent/members", "The member list")
                         .value_or(std::vector<api::AgentMember>{});
    if (!facts_.cut_off.empty()) return;
    facts_.peers = read<std::vector<std::string>>("/v1/status/peers", "The server list")
                       .value_or(std::vector<std::string>{});
    if (flags_.is_on("servers")) check_servers();
    // Without a leader, the remaining queries would block and then fail.
    if (!facts_.has_leader) return;
    facts_.servers =
        read<api::AutopilotState>("/v1/operator/autopilot/state", "The health of the servers");
    facts_.security = read<api::SecurityReport>("/v1/operator/security", "Certificates");
    const auto configuration =
        read<api::ConfigurationReport>("/v1/operator/configuration", "The servers' configuration");
    if (configuration) facts_.differences = configuration->differences;
    facts_.services = read<std::vector<ServiceState>>("/v1/internal/ui/services", "Services")
                          .value_or(std::vector<ServiceState>{});
    facts_.backups = read<api::BackupReport>("/v1/operator/backup", "Backups");
    facts_.verification =
        read<api::VerificationReport>("/v1/operator/verification", "Replica verification");
    // Ignore errors here: older releases lack these endpoints, and missing permissions were
    // already reported.
    const auto levels = client_.get<api::FeatureLevelReport>("/v1/operator/feature-level");
    if (levels) facts_.feature_level = *levels;
    const auto etcd = client_.get<api::etcd::StatusReport>("/v1/etcd/status");
    if (etcd) facts_.etcd = *etcd;
    check_zookeeper();
    const auto federation = read_federation_report(client_);
    if (federation) facts_.federation = *federation;
    const auto alive = client_.get<std::vector<api::HealthCheck>>(
        "/v1/health/state/passing", {{"filter", "CheckID == serfHealth"}});
    if (!alive) return;
    for (const api::HealthCheck& check : *alive) facts_.nodes_shown_alive.push_back(check.node);
  }

  void check_zookeeper() {
    const auto tree = client_.get<api::zookeeper::TreeReport>("/v1/zookeeper/status");
    if (!tree || !tree->is_in_use) return;
    facts_.zookeeper = *tree;
    // Without access control, this is answered with 401.
    const auto token = send_get(client_, "/v1/acl/token/self");
    facts_.has_access_control = token && (token->status == 200 || token->status == 403);
  }

  void read_self(const api::JsonValue& self) {
    const auto text = [&](const char* group, const char* name) -> std::string {
      const api::JsonValue* in = self.find(group);
      const api::JsonValue* value = in == nullptr ? nullptr : in->find(name);
      const std::string* found = value == nullptr ? nullptr : value->if_string();
      return found == nullptr ? "" : *found;
    };
    name_ = text("Config", "NodeName");
    id_ = text("Config", "NodeID");
    facts_.files.data_dir = text("DebugConfig", "DataDir");
  }

  /// Reads a node's metrics and clock. Returns the reason on failure, nullopt on success.
  std::optional<FailedRead> check_node(const AgentClient& client, const std::string& name) {
    const Nanos before = system_clock().wall_now();
    const auto response = send_get(client, "/metrics");
    const Nanos after = system_clock().wall_now();
    if (!response || response->status != 200) {
      const Error why = response ? unexpected_response(*response) : response.error();
      const bool is_denied = response && response->status == 403;
      return FailedRead{.what = "Metrics", .why = why.message, .is_denied = is_denied};
    }
    const auto date = read_date(response->header("date"));
    facts_.nodes.push_back({.name = name,
                            .metrics = MetricReadings(response->body),
                            .clock_ahead = date ? certainly_ahead(*date, before, after) : Nanos{}});
    return std::nullopt;
  }

  void check_servers() {
    for (const api::AgentMember& member : facts_.members) {
      const auto role = member.tags.find("role");
      const bool is_server = role != member.tags.end() && role->second == "consul";
      const bool is_alive = member.status == static_cast<std::uint64_t>(api::MemberStatus::alive);
      if (!is_server || !is_alive || member.name == name_) continue;
      const AgentClient server = client_.at_host(member.address);
      const auto failure = check_node(server, member.name);
      if (!failure) continue;
      terminal_.err << fmt::format("{} is not responding at {}: {}\n", printable(member.name),
                                   server.address(), printable(failure->why));
    }
  }

  void check_files() {
    LocalFiles& files = facts_.files;
    files.configuration = flags_.value("config").value_or(std::string(usual_configuration));
    if (path_exists(files.configuration) && terminal_.check_configuration) {
      const Result<void> checked = terminal_.check_configuration(files.configuration);
      // Ignore I/O errors: the agent runs as another user and may be able to read the files.
      const bool is_refused = !checked && checked.error().code != ErrorCode::io;
      if (is_refused) files.configuration_error = checked.error().message;
    }
    const auto chosen = flags_.value("data-dir");
    if (chosen) {
      files.data_dir = *chosen;
    } else if (!facts_.agent_error.empty()) {
      files.data_dir = usual_data_dir;
    } else if (!is_here(files.data_dir)) {
      return;
    }
    if (!path_exists(files.data_dir)) return;
    if (const auto free = free_disk_bytes(files.data_dir)) files.free_bytes = *free;
    check_owners(files);
  }

  /// Whether `data_dir` on this host belongs to the queried agent, which may run on another host.
  bool is_here(const std::string& data_dir) const {
    const auto id = read_file(data_dir + "/node-id");
    return id && !id_.empty() && equal_ignoring_case(trim_spaces(*id), id_);
  }

  Terminal& terminal_;
  const AgentClient& client_;
  const ParsedFlags& flags_;
  DoctorFacts facts_;
  std::string name_;
  std::string id_;
};

Result<int> run_doctor(const Invocation& call) {
  CONCLAVE_TRY(check_own_datacenter(call.client(), call.flags));
  const DoctorFacts facts = Examination(call.terminal, call.client(), call.flags).run();
  const std::vector<Finding> findings = diagnose(facts);
  if (call.wants_json()) {
    call.out << api::indent_json(api::to_json(findings));
  } else if (findings.empty()) {
    call.out << "No problems found: " << summary_of(facts) << ".\n";
  }
  if (!call.wants_json()) {
    for (const Finding& finding : findings) {
      call.out << fmt::format("{} {}\n    {}\n", finding.is_urgent ? "!" : "-", finding.problem,
                              finding.command);
    }
    if (facts.backups) call.out << backup_line(*facts.backups) << '\n';
    if (facts.verification) call.out << verification_line(*facts.verification) << '\n';
  }
  return findings.empty() ? exit_ok : exit_nothing_matched;
}

const DeclaredCommand doctor_command({
    .name = "doctor",
    .summary = "Find problems in the cluster and suggest fixes",
    .help = R"(
  Reports problems with the cluster and this host, most urgent first, each with a command to fix or
  investigate it. Checks configuration, disk space, clocks, certificates, versions, servers,
  services, backups and replica verification. Exit codes: 0 no problems, 2 problems found.

      $ conclave doctor
      $ conclave doctor -servers -http-addr=10.0.0.1:8500)",
    .flags = {{"servers", true,
               "also query the other servers over HTTP, on the port of -http-addr"},
              {"config", false, "configuration file or directory of this host [/etc/conclave]"},
              {"data-dir", false, "data directory of this host [the agent's]"},
              format_flag("-format must be pretty or json")},
    .arguments = {.too_many = "Too many arguments (expected 0)"},
    .run = run_doctor,
});

}  // namespace
}  // namespace conclave::cli
