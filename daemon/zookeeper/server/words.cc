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
#include "daemon/zookeeper/server/port.h"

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

double mean_latency_ms(Port& port) {
  const auto& latencies = port.host().write_latencies();
  return std::chrono::duration<double, std::milli>(latencies.sum).count() /
         static_cast<double>(std::max<std::uint64_t>(latencies.count, 1));
}

std::size_t outstanding(const Port& port) {
  std::size_t count = 0;
  for (const auto& [id, connection] : port.connections().all())
    count += connection->pending_writes();
  return count;
}

/// Appends the lines of the next sockets. Returns true after the last.
bool append_client_lines(std::string& text, Port& port, WordResponse& response) {
  const bool with_sessions = response.word == "cons";
  const auto& sockets = port.sockets();
  for (auto at = sockets.upper_bound(response.listed_until); at != sockets.end(); ++at) {
    if (text.size() >= response_part_bytes) return false;
    const std::shared_ptr<ClientSocket>& socket = response.listed_until = *at;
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
  text += "\n";
  return true;
}

std::string version_line() { return "Zookeeper version: " + version_text() + "\n"; }

std::string status(Port& port) {
  const Traffic& traffic = port.connections().traffic();
  const auto& latencies = port.host().write_latencies();
  return fmt::format(
      "Latency min/avg/max: {}/{:.4f}/{}\nReceived: {}\nSent: {}\n"
      "Connections: {}\nOutstanding: {}\nZxid: {:#x}\nMode: {}\nNode count: {}\n",
      whole_ms(latencies.min), mean_latency_ms(port), whole_ms(latencies.max),
      traffic.reads + traffic.writes, traffic.replies + traffic.events, port.sockets().size(),
      outstanding(port), port.connections().zxid(), port.setting().ensemble().mode,
      port.host().summary().nodes);
}

std::string monitor(Port& port) {
  std::string text;
  const auto add = [&](std::string_view name, const auto& value) {
    text += fmt::format("zk_{}\t{}\n", name, value);
  };
  const Traffic& traffic = port.connections().traffic();
  const TreeSummary summary = port.host().summary();
  const Ensemble ensemble = port.setting().ensemble();
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  add("version", version_text());
  add("server_state", ensemble.mode);
  add("avg_latency", fmt::format("{:.4f}", mean_latency_ms(port)));
  add("max_latency", whole_ms(port.host().write_latencies().max));
  add("min_latency", whole_ms(port.host().write_latencies().min));
  add("packets_received", traffic.reads + traffic.writes);
  add("packets_sent", traffic.replies + traffic.events);
  add("num_alive_connections", port.sockets().size());
  add("outstanding_requests", outstanding(port));
  add("znode_count", summary.nodes);
  add("watch_count", port.connections().watches().size());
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

std::string configuration(Port& port) {
  const PortSetting& setting = port.setting();
  const Options& options = setting.options;
  return fmt::format(
      "clientPort={}\nsecureClientPort={}\ntickTime={}\nmaxClientCnxns={}\nminSessionTimeout={}\n"
      "maxSessionTimeout={}\nserverId={}\n",
      setting.port > 0 ? setting.port : -1, setting.tls_port > 0 ? setting.tls_port : -1,
      whole_ms(options.session_timeout_min / 2), options.connections_per_client_max,
      whole_ms(options.session_timeout_min), whole_ms(options.session_timeout_max),
      setting.ensemble().server_id);
}

std::string watch_counts(Port& port) {
  const Watches& watches = port.connections().watches();
  return fmt::format("{} connections watching {} paths\nTotal watches:{}\n", watches.watchers(),
                     watches.paths(), watches.size());
}

struct Word {
  std::string_view name;
  std::string (*answer)(Port& port);  ///< nullptr if only ZooKeeper implements the word.
  bool needs_quorum = true;
  bool is_public = false;
  /// If set, this and a line for each connection precede the answer.
  std::string (*heading)() = nullptr;
};

constexpr Word words[] = {
    {"ruok", [](Port&) { return std::string("imok"); }, false, true},
    {"isro", [](Port& port) { return std::string(port.host().is_serving() ? "rw" : "null"); },
     false, true},
    {"srvr", [](Port& port) { return version_line() + status(port); }},
    {"stat", status, true, false, [] { return version_line() + "Clients:\n"; }},
    {"mntr", monitor},
    {"conf", configuration, false},
    {"envi", [](Port&) { return "Environment:\nzookeeper.version=" + version_text() + "\n"; },
     false},
    {"cons", [](Port&) { return std::string(); }, true, false, [] { return std::string(); }},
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

}  // namespace

bool is_word(std::string_view bytes) { return find_word(bytes) != std::end(words); }

bool is_health_check(std::string_view word) { return find_word(word)->is_public; }

std::string continue_response(Port& port, WordResponse& response) {
  const Word& word = *find_word(response.word);
  std::string text;
  if (!std::exchange(response.has_begun, true)) {
    text = refusal_of(port, response.client, word);
    response.is_complete = !text.empty();
    if (response.is_complete) return text;
    if (word.heading != nullptr) text = word.heading();
  }
  if (word.heading != nullptr && !append_client_lines(text, port, response)) return text;
  response.is_complete = true;
  return text + word.answer(port);
}

}  // namespace conclave::daemon::zookeeper
