#include "daemon/zookeeper/server/words.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "base/core/version.h"
#include "base/run/file.h"
#include "daemon/zookeeper/server/port_group.h"

namespace conclave::daemon::zookeeper {
namespace {

constexpr std::size_t response_part_bytes = 32 << 10;

/// Since Linux 6.2 the directory's size is the count, which saves a listing.
std::size_t open_descriptors() {
  constexpr const char* directory = "/proc/self/fd";
  struct stat status{};
  if (::stat(directory, &status) == 0 && status.st_size > 0)
    return static_cast<std::size_t>(status.st_size);
  const auto descriptors = list_directory(directory);
  return descriptors ? descriptors->size() : 0;
}

std::int64_t whole_ms(Nanos time) { return time / std::chrono::milliseconds(1); }

std::string version_text() {
  return fmt::format("{}-conclave-{}", protocol_version, conclave_version);
}

double mean_latency_ms(const PortFacts& facts) {
  return std::chrono::duration<double, std::milli>(facts.latencies.sum).count() /
         static_cast<double>(std::max<std::uint64_t>(facts.latencies.count, 1));
}

void add_facts(PortFacts& facts, Port& port) {
  const Connections& connections = port.connections();
  facts.traffic.reads += connections.traffic().reads;
  facts.traffic.writes += connections.traffic().writes;
  facts.traffic.replies += connections.traffic().replies;
  facts.traffic.events += connections.traffic().events;
  if (const ServerHost::Latencies& more = port.host().write_latencies(); more.count > 0) {
    ServerHost::Latencies& all = facts.latencies;
    all = {.count = all.count + more.count,
           .sum = all.sum + more.sum,
           .min = all.count == 0 ? more.min : std::min(all.min, more.min),
           .max = std::max(all.max, more.max)};
  }
  facts.sockets += port.sockets().size();
  for (const auto& [id, connection] : connections.all())
    facts.pending_writes += connection->pending_writes();
  facts.watches += connections.watches().size();
  facts.watchers += connections.watches().watchers();
  facts.watched_paths += connections.watches().paths();
}

/// Appends the lines of the next sockets. Returns true after the last.
bool append_client_lines(std::string& text, Port& port, WordProgress& progress,
                         bool with_sessions) {
  const auto& sockets = port.sockets();
  for (auto at = sockets.upper_bound(progress.listed_until); at != sockets.end(); ++at) {
    if (text.size() >= response_part_bytes) return false;
    const ClientSocket* const socket = progress.listed_until = at->first;
    const Connection* const one = socket->connection();
    if (one == nullptr) continue;
    const std::string& ip = socket->address();
    text += fmt::format(" /{}:{}[1](queued={},recved={},sent={}",
                        ip.contains(':') ? "[" + ip + "]" : ip, socket->client_port(),
                        one->pending_writes(), one->received(), one->sent());
    if (with_sessions && one->session() != 0) {
      text += fmt::format(",sid={:#x},to={},age={}", one->session(), whole_ms(one->timeout()),
                          whole_ms(port.host().now() - socket->accepted_at()));
    }
    text += ")\n";
  }
  return true;
}

std::string version_line() { return "Zookeeper version: " + version_text() + "\n"; }

std::string status(Port& port, const PortFacts& facts) {
  const Traffic& traffic = facts.traffic;
  const auto& latencies = facts.latencies;
  return fmt::format(
      "Latency min/avg/max: {}/{:.4f}/{}\nReceived: {}\nSent: {}\n"
      "Connections: {}\nOutstanding: {}\nZxid: {:#x}\nMode: {}\nNode count: {}\n",
      whole_ms(latencies.min), mean_latency_ms(facts), whole_ms(latencies.max),
      traffic.reads + traffic.writes, traffic.replies + traffic.events, facts.sockets,
      facts.pending_writes, port.connections().zxid(), facts.ensemble.mode,
      port.host().summary().nodes);
}

std::string monitor(Port& port, const PortFacts& facts) {
  std::string text;
  const auto add = [&](std::string_view name, const auto& value) {
    text += fmt::format("zk_{}\t{}\n", name, value);
  };
  const Traffic& traffic = facts.traffic;
  const TreeSummary summary = port.host().summary();
  const Ensemble& ensemble = facts.ensemble;
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  add("version", version_text());
  add("server_state", ensemble.mode);
  add("avg_latency", fmt::format("{:.4f}", mean_latency_ms(facts)));
  add("max_latency", whole_ms(facts.latencies.max));
  add("min_latency", whole_ms(facts.latencies.min));
  add("packets_received", traffic.reads + traffic.writes);
  add("packets_sent", traffic.replies + traffic.events);
  add("num_alive_connections", facts.sockets);
  add("outstanding_requests", facts.pending_writes);
  add("znode_count", summary.nodes);
  add("watch_count", facts.watches);
  add("ephemerals_count", summary.ephemerals);
  add("global_sessions", summary.sessions);
  add("approximate_data_size", summary.data_bytes);
  add("open_file_descriptor_count", open_descriptors());
  add("max_file_descriptor_count", files.rlim_cur);
  add("uptime", whole_ms(port.uptime()));
  if (ensemble.mode == "leader") {
    add("followers", ensemble.followers);
    add("synced_followers", ensemble.synced_followers);
  }
  return text;
}

std::string configuration(Port& port, const PortFacts& facts) {
  const PortSetting& setting = port.group().setting();
  const Options& options = setting.options;
  return fmt::format(
      "clientPort={}\nsecureClientPort={}\ntickTime={}\nmaxClientCnxns={}\nminSessionTimeout={}\n"
      "maxSessionTimeout={}\nserverId={}\n",
      setting.port > 0 ? setting.port : -1, setting.tls_port > 0 ? setting.tls_port : -1,
      whole_ms(options.session_timeout_min / 2), options.connections_per_client_max,
      whole_ms(options.session_timeout_min), whole_ms(options.session_timeout_max),
      facts.ensemble.server_id);
}

std::string watch_counts(Port&, const PortFacts& facts) {
  return fmt::format("{} connections watching {} paths\nTotal watches:{}\n", facts.watchers,
                     facts.watched_paths, facts.watches);
}

struct Word {
  std::string_view name;
  std::string (*answer)(
      Port& port, const PortFacts& facts);  ///< nullptr if only ZooKeeper implements the word.
  bool needs_quorum = true;
  bool is_public = false;
  /// If set, this and a line for each connection precede the answer.
  std::string (*heading)() = nullptr;
};

constexpr Word words[] = {
    {"ruok", [](Port&, const PortFacts&) { return std::string("imok"); }, false, true},
    {"isro",
     [](Port& port, const PortFacts&) {
       return std::string(port.host().is_serving() ? "rw" : "null");
     },
     false, true},
    {"srvr",
     [](Port& port, const PortFacts& facts) { return version_line() + status(port, facts); }},
    {"stat", status, true, false, [] { return version_line() + "Clients:\n"; }},
    {"mntr", monitor},
    {"conf", configuration, false},
    {"envi",
     [](Port&, const PortFacts&) {
       return "Environment:\nzookeeper.version=" + version_text() + "\n";
     },
     false},
    {"cons", [](Port&, const PortFacts&) { return std::string(); }, true, false,
     [] { return std::string(); }},
    {"wchs", watch_counts},
    {"crst", nullptr},
    {"dirs", nullptr},
    {"dump", nullptr},
    {"gtmk", nullptr},
    {"hash", nullptr},
    {"srst", nullptr},
    {"stmk", nullptr},
    {"wchc", nullptr},
    {"wchp", nullptr},
};

const Word* find_word(std::string_view name) { return std::ranges::find(words, name, &Word::name); }

/// "" if the client gets an answer.
std::string refusal_of(Port& port, const Client& client, const Word& word) {
  if (word.answer == nullptr)
    return fmt::format("{} is not executed because it is not in the whitelist.\n", word.name);
  if (const auto permissions = word.is_public ? nullptr : port.host().permissions_of(client);
      permissions != nullptr && !permissions->allow_monitoring()) {
    return fmt::format("{} is not executed because it needs the permission operator:read.\n",
                       word.name);
  }
  if (word.needs_quorum && !port.host().is_serving())
    return "This ZooKeeper instance is not currently serving requests\n";
  return "";
}

/// Takes one step on the loop of `port`, and returns the lines that it has listed.
std::string visit_port(Port& port, const Word& word, WordProgress& progress) {
  std::string lines;
  if (word.heading != nullptr && !append_client_lines(lines, port, progress, word.name == "cons"))
    return lines;
  add_facts(progress.facts, port);
  progress.listed_until = nullptr;
  ++progress.port;
  return lines;
}

}  // namespace

bool is_word(std::string_view bytes) { return find_word(bytes) != std::end(words); }

bool is_health_check(std::string_view word) { return find_word(word)->is_public; }

void continue_response(Port& port, const std::shared_ptr<WordResponse>& response,
                       const std::function<void(std::string)>& send) {
  const Word* const word = find_word(response->word);
  std::string heading;
  if (!std::exchange(response->has_begun, true)) {
    const std::string refusal = refusal_of(port, response->client, *word);
    response->is_complete = !refusal.empty() || word->is_public;
    if (response->is_complete) return send(refusal.empty() ? word->answer(port, {}) : refusal);
    if (word->heading != nullptr) heading = word->heading();
  }
  // A part comes from each loop of the port in turn, and the last one from the main loop.
  const PortGroup& group = port.group();
  const std::size_t number = response->progress.port;
  Port* const next = number < group.ports().size() ? group.ports()[number].get() : nullptr;
  auto step = [home = &port, next, word, heading, send, progress = response->progress,
               weak = std::weak_ptr(response)]() mutable {
    std::string part = heading + (next != nullptr ? visit_port(*next, *word, progress) : "");
    if (next == nullptr) progress.facts.ensemble = home->group().setting().ensemble();
    home->loop().post([home, next, word, send, progress, weak, part = std::move(part)]() mutable {
      const auto waiting = weak.lock();
      if (waiting == nullptr) return;
      waiting->progress = progress;
      waiting->is_complete = next == nullptr;
      if (waiting->is_complete)
        part += (word->heading != nullptr ? "\n" : "") + word->answer(*home, progress.facts);
      send(std::move(part));
    });
  };
  (next != nullptr ? next->loop() : group.parts().main).post(std::move(step));
}

}  // namespace conclave::daemon::zookeeper
