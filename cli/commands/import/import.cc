#include <fmt/format.h>

#include <csignal>

#include "base/core/humanize.h"
#include "base/core/printable.h"
#include "cli/commands/command.h"
#include "cli/commands/import/consul/import_catalog.h"
#include "cli/commands/import/consul/import_keys.h"
#include "cli/commands/import/consul/import_run.h"
#include "cli/commands/polling.h"

namespace conclave::cli {
namespace {

/// Wait time of blocking queries to the old cluster. It also bounds the reaction time to Ctrl-C.
constexpr Nanos change_wait = std::chrono::seconds(2);
/// The catalog and prepared queries are synced once per this many blocking queries.
constexpr unsigned waits_per_catalog = 5;

class Import {
 public:
  Import(Terminal& terminal, ImportEnds ends, std::string from, std::string prefix)
      : terminal_(terminal),
        ends_(std::move(ends)),
        from_(std::move(from)),
        prefix_(std::move(prefix)),
        keys_(ends_, prefix_),
        catalog_(ends_, prefix_) {}

  Result<void> refuse_itself() const {
    const std::string path = "/v1/status/leader";
    CONCLAVE_TRY_ASSIGN(const auto from, ends_.read(ImportEnds::Side::from, path));
    CONCLAVE_TRY_ASSIGN(const auto to, ends_.read(ImportEnds::Side::to, path));
    if (from.body != to.body || from.body.size() <= std::string_view(R"("")").size()) return {};
    return fail(ErrorCode::bad_request,
                fmt::format("{} and this agent belong to the same cluster: its leader is {}", from_,
                            from.body));
  }

  Result<ImportEnds::Visibility> check_visibility() const {
    return ends_.check_visibility(prefix_);
  }

  Result<std::uint64_t> copy() {
    CONCLAVE_TRY(check_visibility());
    Progress progress(terminal_.err, "Copying");
    CONCLAVE_TRY_ASSIGN(const std::uint64_t keys, keys_.copy(progress));
    CONCLAVE_TRY_ASSIGN(const std::uint64_t others, catalog_.copy());
    return keys + others;
  }

  /// Copies changes until Ctrl-C, retrying while either cluster is unreachable. Stops if the token
  /// loses a permission, and before a mass deletion.
  Result<void> keep_in_sync() {
    unsigned waits = 0;
    const auto sync = [&]() -> Result<void> {
      while (!is_finish_requested()) {
        CONCLAVE_TRY_ASSIGN(const auto changes, sync_once(++waits % waits_per_catalog == 0));
        if (changes == 0) continue;
        terminal_.out << fmt::format("{} copied; in sync with {}", counted(changes, "change"),
                                     from_)
                      << std::endl;
      }
      return {};
    };
    return poll_while({change_wait}, sync, [&](const Result<void>& done) {
      return !done && done.error().code != ErrorCode::denied &&
             done.error().code != ErrorCode::conflict && announce_retry(terminal_, done.error());
    });
  }

  /// Returns a summary such as "12 keys, 1 node and 0 prepared queries".
  std::string compared() const {
    const CatalogImport::Compared others = catalog_.compared();
    return fmt::format("{}, {} and {} prepared {}", counted(keys_.compared(), "key"),
                       counted(others.nodes, "node"), others.queries,
                       others.queries == 1 ? "query" : "queries");
  }

  Result<std::vector<std::string>> compare() {
    Progress progress(terminal_.err, "Comparing");
    CONCLAVE_TRY_ASSIGN(std::vector<std::string> differences, keys_.compare(progress));
    CONCLAVE_TRY_ASSIGN(const std::vector<std::string> others, catalog_.compare());
    differences.insert(differences.end(), others.begin(), others.end());
    return differences;
  }

  Result<std::size_t> sessions() const {
    CONCLAVE_TRY_ASSIGN(const auto all, ends_.get<std::vector<api::Session>>(ImportEnds::Side::from,
                                                                             "/v1/session/list"));
    return all.size();
  }

 private:
  Result<std::uint64_t> sync_once(bool with_catalog) {
    CONCLAVE_TRY(keys_.wait_for_change(change_wait));
    Progress progress(terminal_.err, "Copying");
    CONCLAVE_TRY_ASSIGN(std::uint64_t changes, keys_.copy(progress));
    if (with_catalog) {
      CONCLAVE_TRY_ASSIGN(const std::uint64_t others, catalog_.copy());
      changes += others;
    }
    return changes;
  }

  Terminal& terminal_;
  ImportEnds ends_;
  const std::string from_;
  const std::string prefix_;
  KeyImport keys_;
  CatalogImport catalog_;
};

Result<int> run(Terminal& terminal, Import& job, const std::string& from, bool once, bool dry_run) {
  CONCLAVE_TRY_ASSIGN(const std::uint64_t changes, job.copy());
  if (dry_run) {
    terminal.out << fmt::format("{} would be made. Nothing was written.\n",
                                counted(changes, "change"));
    return exit_ok;
  }
  terminal.out << fmt::format("{} copied; in sync with {}", counted(changes, "change"), from)
               << std::endl;
  if (!once) {
    catch_finish_request({SIGINT, SIGTERM});
    terminal.out << "Copying further changes. Press Ctrl-C to finish." << std::endl;
    CONCLAVE_TRY(job.keep_in_sync());
    CONCLAVE_TRY(job.copy());
  }
  CONCLAVE_TRY_ASSIGN(const std::vector<std::string> differences, job.compare());
  for (const std::string& difference : differences) {
    terminal.out << printable(difference) << "\n";
  }
  CONCLAVE_TRY_ASSIGN(const std::size_t sessions, job.sessions());
  if (sessions > 0) {
    terminal.out << fmt::format("Not copied: {} and all locks. Clients must acquire them again.\n",
                                counted(sessions, "session"));
  }
  CONCLAVE_TRY_ASSIGN(const ImportEnds::Visibility visibility, job.check_visibility());
  if (visibility == ImportEnds::Visibility::by_rules) {
    terminal.out << "The token for the old cluster is not a management token. Consul before 1.11 "
                    "does not report when ACL rules hide individual names from it.\n";
  }
  terminal.out << fmt::format("Compared {}.\n", job.compared());
  if (differences.empty()) {
    terminal.out << "No differences.\n";
    return exit_ok;
  }
  terminal.out << fmt::format("{}.\n", counted(differences.size(), "difference"));
  return exit_differs;
}

Result<int> run_import(const Invocation& call) {
  const ParsedFlags& flags = call.flags;
  if (!call.arguments.empty() && call.arguments.front() == "zookeeper") {
    Arguments others = call.command_line;
    others.erase(others.end() - std::ssize(call.arguments));
    return run_command(import_zookeeper_command, call.terminal, others);
  }
  if (flags.is_on("overwrite")) return complain(call.terminal, "-overwrite is only for ZooKeeper");
  const bool has_destination = call.arguments.size() == 2 && call.arguments.back().contains("://");
  if (flags.is_on("finish") || flags.is_on("abort") || has_destination ||
      (!call.arguments.empty() && names_etcd(call.arguments.front()))) {
    return import_from_etcd(call.terminal, flags);
  }
  if (call.arguments.size() != 1) {
    return complain(call.terminal,
                    "Expected the address of the old cluster, such as http://old-consul:8500");
  }
  const std::string& from = call.arguments.front();
  std::vector<FlagValue> from_flags = flags.values();
  std::erase_if(from_flags, [](const FlagValue& flag) { return flag.name == "datacenter"; });
  from_flags.push_back({"http-addr", from});
  if (const auto token = flags.value("from-token")) from_flags.push_back({"token", *token});
  CONCLAVE_TRY_ASSIGN(const auto options,
                      read_client_options(ParsedFlags(from_flags, {}, false), call.terminal));
  const bool dry_run = flags.is_on("dry-run");
  Import job(call.terminal,
             {AgentClient(call.terminal, options),
              call.client(),
              {.dry_run = dry_run, .allows_mass_deletion = flags.is_on("allow-mass-deletion")}},
             from, flags.text("prefix"));
  const Result<void> is_other = job.refuse_itself();
  if (!is_other && answers_as_etcd(call.terminal, flags, from))
    return import_from_etcd(call.terminal, flags);
  CONCLAVE_TRY(is_other);
  for (const char* name : {"below", "no-history", "allow-open"}) {
    if (flags.value(name)) return refuse(fmt::format("-{} is not for Consul", name));
  }
  return run(call.terminal, job, from, flags.is_on("once"), dry_run);
}

const DeclaredCommand import_command({
    .name = "import",
    .summary = "Copy the data of a Consul, Conclave, etcd or ZooKeeper cluster",
    .synopsis = "[flags] ADDRESS [DESTINATION]",
    .help = R"(
  Copies the cluster at ADDRESS to this agent's cluster over the HTTP API: keys with their flags,
  prepared queries, and catalog nodes without an agent. It then keeps copying changes until you
  press Ctrl-C, copies what is still missing, compares both clusters and lists every difference. The
  old cluster is never modified; its token needs read access to all of this data.

  Agents bring their services and checks when they join the new cluster. Sessions and locks are not
  copied: clients must acquire them again.

      $ conclave import -dry-run http://old-consul:8500
      $ conclave import http://old-consul:8500

  With etcd://HOST:PORT (etcds:// for TLS), it copies an etcd with its revisions, leases, users and
  roles to the etcd port at DESTINATION [etcd://127.0.0.1:2379], which must be empty and refuses
  writes until the import has finished. From etcd's snapshot or data directory, it also copies the
  history. It first says what will not work. If DESTINATION is a real etcd, or with -below, keys are
  copied once and get new revisions.

      $ conclave import -from-user root:PASSWORD etcd://old-etcd:2379
      $ conclave import -dry-run snapshot.db

  With the word zookeeper, it reads a ZooKeeper server's files. `conclave import zookeeper -h` says
  more.

      $ conclave import zookeeper /var/lib/zookeeper

  Exit codes: 0 no differences, 2 differences found, 1 error.)",
    .flags =
        {{"from-token", false, "token for the old cluster [the value of -token]"},
         {"from-user", false, "NAME:PASSWORD for the old etcd [$CONCLAVE_IMPORT_FROM_USER]"},
         {"from-ca-file", false, "CA of the old etcd [the value of -ca-file]"},
         {"from-client-cert", false,
          "client certificate for the old etcd [the value of -client-cert]"},
         {"from-client-key", false, "its key [the value of -client-key]"},
         {"user", false, "NAME:PASSWORD for the etcd DESTINATION [$CONCLAVE_IMPORT_USER]"},
         {"finish", true,
          "open the etcd port at ADDRESS with what an unfinished import has copied"},
         {"abort", true, "delete what an unfinished import has copied to the etcd port at ADDRESS"},
         {"below", false, "put etcd's keys below this prefix, or ZooKeeper's tree below this path"},
         {"no-history", true, "copy only the last revision of etcd's file"},
         {"allow-open", true, "import although the destination is more open than the old etcd"},
         {"prefix", false, "copy only keys with this prefix; not from etcd"},
         {"once", true, "copy and compare once, without watching for changes"},
         {"allow-mass-deletion", true,
          "keep syncing even if more than half of the copied data is deleted"},
         {"overwrite", true, "from ZooKeeper: replace nodes that clients have written"},
         {"dry-run", true, "only check and count, write nothing"}},
    .arguments = any_arguments,
    .error_prefix = "Error importing: ",
    .run = run_import,
});

}  // namespace
}  // namespace conclave::cli
