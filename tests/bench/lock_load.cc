/// bench_locks: acquires and releases locks for a while and prints one line of JSON, like
/// bench_load. tests/bench/bench_locks.py runs it against each server and compares.

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "tests/bench/driver.h"
#include "tests/bench/lock_sessions.h"
#include "tests/bench/machine.h"

namespace conclave::bench {

namespace {

struct Options {
  std::string server = "http";
  std::vector<std::uint16_t> ports = {8500};
  std::vector<int> pids;
  std::size_t connections = 64;
  double seconds = 3;
  std::uint64_t locks = 100'000;
};

std::chrono::milliseconds to_ms(double seconds) {
  return std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000));
}

double servers_cpu_seconds(const Options& options) {
  double sum = 0;
  for (const int pid : options.pids) sum += cpu_seconds(pid);
  return sum;
}

void run(const Options& options) {
  Driver driver("127.0.0.1", options.ports,
                options.server == "etcd" ? make_etcd_lock_session : make_http_lock_session);
  driver.connect(options.connections);
  std::uint64_t turn = 0;
  const auto next = [&] {
    return Operation{Operation::Kind::ask, fmt::format("bench/{:06}", turn++ % options.locks), {}};
  };
  closed_loop(driver, std::chrono::milliseconds(500), 0, next);
  const double cpu = servers_cpu_seconds(options);
  const CpuTicks ticks = cpu_ticks();
  const LoopResult result = closed_loop(driver, to_ms(options.seconds), 0, next);
  const double operations = static_cast<double>(std::max<std::uint64_t>(result.operations, 1));
  fmt::print(
      "{{\"connections\":{},\"operations\":{},\"per_second\":{:.0f},\"p50_us\":{:.1f},"
      "\"p99_us\":{:.1f},\"cpu_us_per_op\":{:.2f},\"lost_cpu_share\":{:.4f}}}\n",
      options.connections, result.operations, operations / result.seconds,
      static_cast<double>(result.latency.percentile(0.50)) / 1e3,
      static_cast<double>(result.latency.percentile(0.99)) / 1e3,
      (servers_cpu_seconds(options) - cpu) * 1e6 / operations, lost_share(ticks, cpu_ticks()));
}

}  // namespace

}  // namespace conclave::bench

// NOLINTNEXTLINE(bugprone-exception-escape): an exception may end a benchmark.
int main(int argc, char** argv) {
  conclave::bench::Options options;
  CLI::App app("Takes and releases locks in a closed loop; prints one JSON object.");
  app.add_option("--server", options.server, "Protocol")->check(CLI::IsMember({"http", "etcd"}));
  app.add_option("--port", options.ports, "Of the servers; connections are spread over them");
  app.add_option("--pid", options.pids, "The servers' processes, for their CPU time");
  app.add_option("--connections", options.connections, "Connections, one lock each at a time");
  app.add_option("--seconds", options.seconds, "Measured time");
  app.add_option("--locks", options.locks, "So many locks, taken in turn; 1: all want the same");
  CLI11_PARSE(app, argc, argv);
  conclave::bench::run(options);
  return 0;
}
