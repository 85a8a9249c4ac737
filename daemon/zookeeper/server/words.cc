#include "daemon/zookeeper/server/words.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <iterator>

#include "base/core/version.h"
#include "base/run/file.h"
#include "daemon/zookeeper/server/port.h"

namespace conclave::daemon::zookeeper {
namespace {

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

std::string client_lines(Port& port, bool with_sessions) {
  std::string text;
  for (const auto& socket : port.sockets()) {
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
  return text + "\n";
}

std::string status(Port& port, const std::string& clients) {
  const Traffic& traffic = port.connections().traffic();
  const auto& latencies = port.host().write_latencies();
  return fmt::format(
      "Zookeeper version: {}\n{}Latency min/avg/max: {}/{:.4f}/{}\nReceived: {}\nSent: {}\n"
      "Connections: {}\nOutstanding: {}\nZxid: {:#x}\nMode: {}\nNode count: {}\n",
      version_text(), clients, whole_ms(latencies.min), mean_latency_ms(port),
      whole_ms(latencies.max), traffic.reads + traffic.writes, traffic.replies + traffic.events,
      port.sockets().size(), outstanding(port), port.connections().zxid(),
      port.setting().ensemble().mode, port.host().summary().nodes);
}

std::string monitor(Port& port) {
  std::string text;
  const auto add = [&](std::string_view name, const auto& value) {
    text += fmt::format("zk_{}\t{}\n", name, value);
  };
  const Traffic& traffic = port.connections().traffic();
  const TreeSummary summary = port.host().summary();
  const Ensemble ensemble = port.setting().ensemble();
  const auto descriptors = list_directory("/proc/self/fd");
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
  add("open_file_descriptor_count", descriptors ? descriptors->size() : 0);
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
};

constexpr Word words[] = {
    {"ruok", [](Port&) { return std::string("imok"); }, false, true},
    {"isro", [](Port& port) { return std::string(port.host().is_serving() ? "rw" : "null"); },
     false, true},
    {"srvr", [](Port& port) { return status(port, ""); }},
    {"stat", [](Port& port) { return status(port, "Clients:\n" + client_lines(port, false)); }},
    {"mntr", monitor},
    {"conf", configuration, false},
    {"envi", [](Port&) { return "Environment:\nzookeeper.version=" + version_text() + "\n"; },
     false},
    {"cons", [](Port& port) { return client_lines(port, true); }},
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

}  // namespace

std::optional<std::string> answer_word(Port& port, const Client& client, std::string_view word) {
  const auto* const known = std::ranges::find(words, word, &Word::name);
  if (known == std::end(words)) return std::nullopt;
  if (known->answer == nullptr)
    return fmt::format("{} is not executed because it is not in the whitelist.\n", word);
  if (const auto permissions = known->is_public ? nullptr : port.host().permissions_of(client);
      permissions != nullptr && !permissions->allow_monitoring()) {
    return fmt::format("{} is not executed because it needs the permission operator:read.\n", word);
  }
  if (known->needs_quorum && !port.host().is_serving())
    return "This ZooKeeper instance is not currently serving requests\n";
  return known->answer(port);
}

}  // namespace conclave::daemon::zookeeper
