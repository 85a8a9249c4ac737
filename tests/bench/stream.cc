/// bench_stream: many watchers of /v1/stream, and writers at a steady rate. Checks that each
/// watcher receives exactly the changes to its keys, in order, once, even while another program
/// kills servers. Prints "writing" once all watchers are connected. Stops after a set time or on
/// SIGTERM, waits for outstanding changes, and prints one JSON object.

#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <exception>
#include <memory>
#include <span>

#include "tests/bench/machine.h"
#include "tests/bench/stream_clients.h"

namespace conclave::bench {

namespace {

using namespace std::chrono_literals;

/// Timeout for the servers to start, and to recover after the last kill.
constexpr auto server_timeout = 120s;
/// Warm-up time, not measured.
constexpr auto warm_up = 1s;
constexpr std::size_t transaction_max = 32;
/// Reconnect interval for disconnected clients.
constexpr auto look_period = 5ms;

volatile std::sig_atomic_t terminated = 0;

struct Options {
  std::vector<std::uint16_t> ports;
  std::vector<int> pids;
  std::size_t followers = 1000;
  std::size_t groups = 1000;
  std::size_t writers = 8;
  double events_per_second = 20'000;
  double seconds = 10;
};

class Run {
 public:
  explicit Run(const Options& options)
      : options_(options),
        changes_per_second_(options.events_per_second * static_cast<double>(options.groups) /
                            static_cast<double>(options.followers)),
        ledger_(options.writers, options.groups) {
    for (std::size_t i = 0; i < options.writers; ++i) {
      writers_.push_back(std::make_unique<ChangeWriter>(epoll_, options.ports, i, ledger_));
    }
    for (std::size_t i = 0; i < options.followers; ++i) {
      watchers_.push_back(
          std::make_unique<StreamWatcher>(epoll_, options.ports, i, ledger_, findings_));
    }
  }

  int run() {
    if (!wait_until([](auto& follower) { return follower.has_begun(); })) return 1;
    fmt::print("writing\n");
    std::fflush(stdout);
    const Clock::time_point start = Clock::now();
    findings_.counts_from = start + warm_up;
    const auto end = start + std::chrono::duration_cast<Clock::duration>(
                                 std::chrono::duration<double>(options_.seconds));
    const double cpu = servers_cpu_seconds();
    const CpuTicks ticks = cpu_ticks();
    while (terminated == 0 && Clock::now() < end) {
      write(start);
      turn();
    }
    const double seconds = std::chrono::duration<double>(Clock::now() - start).count();
    const double used = servers_cpu_seconds() - cpu;
    const double lost = lost_share(ticks, cpu_ticks());
    const std::uint64_t in_time = findings_.events;
    const bool has_all = wait_until([](auto& follower) { return follower.has_all(); });
    for (const std::string& one : findings_.complaints) fmt::print(stderr, "{}\n", one);
    print(seconds, in_time, used, lost);
    return has_all && findings_.complaints.empty() ? 0 : 1;
  }

 private:
  /// Assigns the writes that are due to idle writers.
  void write(Clock::time_point start) {
    const double span = std::chrono::duration<double>(Clock::now() - start).count();
    const auto due = static_cast<std::uint64_t>(span * changes_per_second_);
    // Aim for about a thousand transactions per second, without delaying any write for long.
    const std::size_t most = std::min(transaction_max, options_.groups);
    const auto size =
        std::clamp(static_cast<std::size_t>(changes_per_second_ / 1000), std::size_t{1}, most);
    for (const auto& writer : writers_) {
      if (due < written_ + size) return;
      if (!writer->is_idle()) continue;
      writer->write(written_ % options_.groups, size);
      written_ += size;
    }
  }

  void turn() {
    std::array<epoll_event, 256> events;
    const int count = ::epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), 1);
    const auto reported = static_cast<std::size_t>(std::max(count, 0));
    for (const epoll_event& event : std::span(events).first(reported)) {
      static_cast<Client*>(event.data.ptr)->handle(event.events);
    }
    const Clock::time_point now = Clock::now();
    if (now < next_look_) return;
    next_look_ = now + look_period;
    for (const auto& writer : writers_) writer->look(now);
    for (const auto& follower : watchers_) follower->look(now);
  }

  template <class Is>
  bool wait_until(Is is) {
    const Clock::time_point deadline = Clock::now() + server_timeout;
    const auto all_are = [&] {
      return std::ranges::all_of(writers_, [](auto& writer) { return writer->is_idle(); }) &&
             std::ranges::all_of(watchers_, [&](auto& follower) { return is(*follower); });
    };
    while (!all_are()) {
      if (Clock::now() > deadline) {
        const auto late = std::ranges::count_if(watchers_, [&](auto& one) { return !is(*one); });
        fmt::print(stderr, "{} followers lack something after {} s\n", late,
                   server_timeout.count());
        return false;
      }
      turn();
    }
    return true;
  }

  double servers_cpu_seconds() const {
    double sum = 0;
    for (const int pid : options_.pids) sum += cpu_seconds(pid);
    return sum;
  }

  void print(double seconds, std::uint64_t in_time, double cpu, double lost) const {
    std::size_t connections = 0;
    for (const auto& follower : watchers_) connections += follower->connections();
    const auto ms = [&](double share) {
      return static_cast<double>(findings_.latency.percentile(share)) / 1e6;
    };
    fmt::print(
        "{{\"followers\":{},\"groups\":{},\"changes\":{},\"events\":{},\"changes_per_second\":{:."
        "0f},"
        "\"events_per_second\":{:.0f},\"p50_ms\":{:.2f},\"p99_ms\":{:.2f},\"p999_ms\":{:.2f},"
        "\"cpu_us_per_event\":{:.2f},\"lost_cpu_share\":{:.4f},\"connections\":{},"
        "\"complaints\":{}}}\n",
        options_.followers, options_.groups, written_, findings_.events,
        static_cast<double>(written_) / seconds, static_cast<double>(in_time) / seconds, ms(0.5),
        ms(0.99), ms(0.999), cpu * 1e6 / static_cast<double>(std::max<std::uint64_t>(in_time, 1)),
        lost, connections, findings_.complaints.size());
  }

  const Options& options_;
  const double changes_per_second_;
  const int epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  Ledger ledger_;
  Findings findings_;
  std::vector<std::unique_ptr<ChangeWriter>> writers_;
  std::vector<std::unique_ptr<StreamWatcher>> watchers_;
  std::uint64_t written_ = 0;
  Clock::time_point next_look_{};
};

}  // namespace

}  // namespace conclave::bench

int main(int argc, char** argv) try {
  conclave::bench::Options options;
  CLI::App app("Watches change streams while it writes; prints one JSON object.");
  app.add_option("--port", options.ports, "HTTP ports of servers and agents, on 127.0.0.1")
      ->required();
  app.add_option("--pid", options.pids, "Processes whose CPU time is counted");
  app.add_option("--followers", options.followers, "Watcher connections");
  app.add_option("--groups", options.groups, "Distinct key sets that are watched");
  app.add_option("--writers", options.writers, "Writer connections");
  app.add_option("--events", options.events_per_second, "Events per second over all watchers");
  app.add_option("--seconds", options.seconds, "How long to write");
  CLI11_PARSE(app, argc, argv);
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
  std::signal(SIGTERM, [](int) { conclave::bench::terminated = 1; });
  return conclave::bench::Run(options).run();
} catch (const std::exception& error) {
  std::fprintf(stderr, "bench_stream: %s\n", error.what());
  return 1;
}
