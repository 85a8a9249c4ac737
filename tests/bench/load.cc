/// bench_load: one workload against one server, one line of JSON on standard output. scripts/bench
/// calls it in turn for each server and compares.

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/resource.h>
#include <unistd.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdio>
#include <functional>
#include <set>
#include <string>
#include <thread>
#include <utility>

#include "base/core/rng.h"
#include "tests/bench/driver.h"
#include "tests/bench/machine.h"
#include "tests/bench/modes/kubernetes_mix.h"

namespace conclave::bench {

namespace {

using namespace std::chrono_literals;

struct Options {
  std::string server = "http";
  std::string workload = "put";
  std::string host = "127.0.0.1";
  std::vector<std::uint16_t> ports = {8500};
  std::vector<int> pids;
  std::size_t connections = 64;
  std::size_t depth = 1;
  double seconds = 3;
  double warm_up = 0.5;
  std::uint64_t keys = 100'000;
  std::uint64_t first_key = 0;
  std::uint64_t batch = 100;
  std::size_t value_bytes = 256;
  std::uint64_t seed = 1;
  double rate = 0;
  std::string folder = ".";
  bool tls = false;
  std::string token;
  std::string target;
};

std::string key_of(std::uint64_t number) { return fmt::format("bench/{:08}", number); }

std::chrono::milliseconds to_ms(double seconds) {
  return std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000));
}

double servers_cpu_seconds(const Options& options) {
  double sum = 0;
  for (const int pid : options.pids) sum += cpu_seconds(pid);
  return sum;
}

/// Memory is that of the first process named, the leader.
int first_pid(const Options& options) { return options.pids.empty() ? 0 : options.pids.front(); }

std::string percentiles(const Histogram& latency) {
  const auto us = [&](double share) {
    return static_cast<double>(latency.percentile(share)) / 1e3;
  };
  return fmt::format(R"("p50_us":{:.1f},"p99_us":{:.1f},"p999_us":{:.1f})", us(0.5), us(0.99),
                     us(0.999));
}

/// Measures CPU time from its construction until it prints the result.
class Meter {
 public:
  explicit Meter(const Options& options) : options_(options) {}

  /// `more` is further members of the JSON object, each after a comma.
  void print(const LoopResult& result, std::string_view more = {}) const {
    const double to_us_per_op =
        1e6 / static_cast<double>(std::max<std::uint64_t>(result.operations, 1));
    const int first = first_pid(options_);
    fmt::print(
        "{{\"server\":\"{}\",\"workload\":\"{}\",\"connections\":{},\"operations\":{},"
        "\"per_second\":{:.0f},{},\"cpu_us_per_op\":{:.2f},\"leader_cpu_us_per_op\":{:.3f},"
        "\"client_cpu_us_per_op\":{:.2f},\"leader_threads\":[{}],\"anonymous_bytes\":{},"
        "\"resident_bytes\":{},\"lost_cpu_share\":{:.4f}{}}}\n",
        options_.server, options_.workload, options_.connections, result.operations,
        static_cast<double>(result.operations) / result.seconds, percentiles(result.latency),
        (servers_cpu_seconds(options_) - servers_) * to_us_per_op,
        (cpu_seconds(first) - leader_) * to_us_per_op,
        (cpu_seconds(::getpid()) - client_) * to_us_per_op, threads(to_us_per_op),
        anonymous_bytes(first), resident_bytes(first), lost_share(ticks_, cpu_ticks()), more);
  }

 private:
  std::string threads(double to_us_per_op) const {
    std::vector<std::string> objects;
    for (const auto& [id, thread] : thread_cpu(first_pid(options_))) {
      const auto before = threads_.find(id);
      const double used = thread.seconds - (before == threads_.end() ? 0 : before->second.seconds);
      objects.push_back(fmt::format(R"({{"name":{:?},"cpu_us_per_op":{:.3f}}})",
                                    id == first_pid(options_) ? "main" : thread.name,
                                    used * to_us_per_op));
    }
    return fmt::format("{}", fmt::join(objects, ","));
  }

  const Options& options_;
  const std::map<int, ThreadCpu> threads_ = thread_cpu(first_pid(options_));
  const double servers_ = servers_cpu_seconds(options_);
  const double leader_ = cpu_seconds(first_pid(options_));
  const double client_ = cpu_seconds(::getpid());
  const CpuTicks ticks_ = cpu_ticks();
};

void measure_count(const Options& options, Driver& driver, std::uint64_t count,
                   const std::function<Operation()>& next) {
  driver.connect(options.connections);
  const Meter meter(options);
  const LoopResult result = closed_loop(driver, 10min, count, next);
  meter.print(result);
}

/// Every key once, from `first_key` on, so that reads find what they ask for.
void fill(const Options& options, Driver& driver) {
  std::uint64_t number = options.first_key;
  const std::string value(options.value_bytes, 'v');
  measure_count(options, driver, options.keys,
                [&] { return Operation{Operation::Kind::create, key_of(number++), value}; });
}

/// Writes the keys from `first_key` on, in transactions of --batch. Only for etcd's API.
void fill_in_transactions(const Options& options, Driver& driver,
                          std::string (*name_of)(std::uint64_t)) {
  std::uint64_t number = options.first_key;
  const std::uint64_t end = number + options.keys;
  measure_count(options, driver, (options.keys + options.batch - 1) / options.batch, [&] {
    Operation operation{Operation::Kind::put_many, {}, std::string(options.value_bytes, 'v')};
    while (operation.keys.size() < options.batch && number < end)
      operation.keys.push_back(name_of(number++));
    return operation;
  });
}

/// Creates or lists --keys keys, --batch at a time.
void in_batches(const Options& options, Driver& driver, Operation::Kind kind) {
  std::uint64_t number = options.first_key;
  const std::string value(options.value_bytes, 'v');
  measure_count(options, driver, options.keys / options.batch,
                [&] { return Operation{kind, key_of(number++) + "/", value, options.batch}; });
}

void measure(const Options& options, Driver& driver, const std::function<Operation()>& next) {
  closed_loop(driver, to_ms(options.warm_up), 0, next, options.depth);
  const Meter meter(options);
  const LoopResult result = closed_loop(driver, to_ms(options.seconds), 0, next, options.depth);
  meter.print(result);
}

/// Random keys of those filled in; values differ from write to write, so that each is a change.
void run_loop(const Options& options, Driver& driver, Operation::Kind kind) {
  driver.connect(options.connections);
  Rng rng(options.seed);
  std::string value(options.value_bytes, 'v');
  Clock::time_point due = Clock::now();
  const auto next = [&] {
    if (options.rate > 0) {
      due += std::chrono::nanoseconds(static_cast<std::int64_t>(1e9 / options.rate));
      std::this_thread::sleep_until(due);
    }
    Operation operation{kind, key_of(options.first_key + rng.below(options.keys)), {}};
    if (kind == Operation::Kind::put || kind == Operation::Kind::compare_and_put) {
      const std::string stamp = fmt::format("{:016x}", rng.next());
      value.replace(0, std::min(stamp.size(), value.size()), stamp, 0, value.size());
      operation.value = value;
    }
    return operation;
  };
  measure(options, driver, next);
}

/// The target with a random number below --keys in the place of {}, and any in that of {any}.
void ask(const Options& options, Driver& driver) {
  driver.connect(options.connections);
  Rng rng(options.seed);
  const auto next = [&] {
    std::string target = options.target;
    const auto fill = [&](std::string_view gap, std::uint64_t bound) {
      const std::size_t at = target.find(gap);
      if (at != target.npos) target.replace(at, gap.size(), std::to_string(rng.below(bound)));
    };
    fill("{}", options.keys);
    fill("{any}", UINT64_MAX);
    return Operation{Operation::Kind::ask, std::move(target), {}};
  };
  measure(options, driver, next);
}

/// New keys for a while. Where they begin differs from run to run; they are apart from those that
/// reads ask for.
void create(const Options& options, Driver& driver) {
  driver.connect(options.connections);
  std::uint64_t number = options.first_key;
  const std::string value(options.value_bytes, 'v');
  const auto next = [&] { return Operation{Operation::Kind::create, key_of(number++), value}; };
  measure(options, driver, next);
}

/// Opens `connections` blocking queries and reports what each costs the server in anonymous memory.
/// One key for all ("hot") or one each.
void park(const Options& options, Driver& driver, bool one_key) {
  Driver writer(options.host, options.ports, [] { return make_http_session(); });
  writer.connect(1);
  const std::uint64_t keys = one_key ? 1 : options.connections;
  std::uint64_t number = 0;
  closed_loop(writer, 10min, keys,
              [&] { return Operation{Operation::Kind::put, key_of(number++), "parked"}; });
  const std::uint64_t before = anonymous_bytes(first_pid(options));
  driver.connect(options.connections);
  // The first answer gives each its index; the second request parks.
  std::size_t answered = 0;
  for (std::size_t i = 0; i < options.connections; ++i) {
    driver.begin(i, {Operation::Kind::watch, key_of(one_key ? 0 : i), {}});
    while (answered <= i) {
      driver.poll(1s, [&](std::size_t) { ++answered; });
    }
  }
  driver.poll(1s, [](std::size_t) {});
  const std::uint64_t after = anonymous_bytes(first_pid(options));
  fmt::print(
      "{{\"server\":\"{}\",\"workload\":\"{}\",\"connections\":{},\"bytes_per_query\":{},"
      "\"anonymous_bytes\":{}}}\n",
      options.server, options.workload, options.connections,
      (after - std::min(before, after)) / options.connections, after);
}

/// `connections` watchers of one key; a writer changes it, and again when every watcher has seen
/// the change. Latency: from the write's first byte to a watcher's news.
void fan_out(const Options& options, Driver& watchers, const SessionMaker& make_session,
             Operation::Kind kind) {
  Driver writer(options.host, options.ports, make_session);
  writer.connect(1);
  std::uint64_t stamp = 0;
  const auto write = [&] {
    const auto verb = stamp == 0 ? Operation::Kind::create : Operation::Kind::put;
    writer.begin(0, {verb, "bench/hot", std::to_string(++stamp)});
  };
  std::size_t written = 0;
  write();
  while (written == 0) writer.poll(1s, [&](std::size_t) { ++written; });
  watchers.connect(options.connections);
  for (std::size_t i = 0; i < options.connections; ++i) {
    watchers.begin(i, {kind, "bench/hot", {}});
  }
  // A watch is surely established once it has reported something, so write until all have.
  std::set<std::size_t> established;
  const Clock::time_point deadline = Clock::now() + 60s;
  while (established.size() < options.connections) {
    if (Clock::now() > deadline) give_up("watches are not established");
    written = 0;
    write();
    while (written == 0) writer.poll(1s, [&](std::size_t) { ++written; });
    for (Clock::time_point last = Clock::now(); Clock::now() < last + 500ms;) {
      watchers.poll(10ms, [&](std::size_t watcher) {
        established.insert(watcher);
        last = Clock::now();
      });
    }
  }

  LoopResult result;
  const Meter meter(options);
  const Clock::time_point start = Clock::now();
  while (Clock::now() - start < to_ms(options.seconds)) {
    std::size_t seen = 0;
    written = 0;
    const Clock::time_point began = Clock::now();
    write();
    while (seen < options.connections) {
      if (Clock::now() > began + 30s) give_up("watch events are missing");
      watchers.poll(1ms, [&](std::size_t) {
        ++seen;
        ++result.operations;
        result.latency.add(static_cast<std::uint64_t>((Clock::now() - began).count()));
      });
    }
    while (written == 0) writer.poll(1s, [&](std::size_t) { ++written; });
  }
  result.seconds = std::chrono::duration<double>(Clock::now() - start).count();
  meter.print(result);
}

/// Persistent watches of `connections` sessions on one node. A writer stays `depth` changes ahead
/// of the slowest of them. Latency: from a write's first byte to its event.
void stream_events(const Options& options, Driver& driver) {
  const std::size_t watchers = options.connections;
  const std::size_t writer = watchers;
  const std::string key = "bench/events";
  const std::string value(options.value_bytes, 'v');
  driver.connect(watchers + 1);
  std::size_t ready = 0;
  for (std::size_t i = 0; i <= writer; ++i) driver.begin(i, {Operation::Kind::create, key, value});
  while (ready <= writer) driver.poll(1s, [&](std::size_t) { ++ready; });
  for (std::size_t i = 0; i < watchers; ++i) driver.begin(i, {Operation::Kind::follow, key, {}});
  while (ready < 2 * watchers + 1) driver.poll(1s, [&](std::size_t) { ++ready; });

  LoopResult result;
  std::vector<Clock::time_point> began;  // By write.
  std::vector<std::size_t> seen(watchers);
  const Meter meter(options);
  const Clock::time_point start = Clock::now();
  const Clock::time_point end = start + to_ms(options.seconds);
  while (Clock::now() < end || result.operations < began.size() * watchers) {
    if (Clock::now() > end + 30s) give_up("watch events are missing");
    const std::size_t slowest = std::ranges::min(seen);
    while (began.size() < slowest + options.depth && Clock::now() < end) {
      began.push_back(Clock::now());
      driver.begin(writer, {Operation::Kind::put, key, value});
    }
    driver.poll(100ms, [&](std::size_t connection) {
      if (connection == writer) return;
      if (seen[connection] == began.size()) give_up("a watch had more events than writes");
      const auto latency = Clock::now() - began[seen[connection]++];
      result.latency.add(static_cast<std::uint64_t>(latency.count()));
      ++result.operations;
    });
  }
  result.seconds = std::chrono::duration<double>(Clock::now() - start).count();
  meter.print(result);
}

/// Needs the pods of the workload fill-pods. Compacts once, as the measurement begins.
void kubernetes(const Options& options) {
  KubernetesMix mix(options.host, options.ports, options.tls,
                    {options.connections, options.keys, options.value_bytes, options.seed});
  mix.run(to_ms(options.warm_up), false);
  const Meter meter(options);
  const MixResult result = mix.run(to_ms(options.seconds), true);
  std::vector<std::string> calls;
  for (const auto& [name, latency] : result.latency_by_call) {
    calls.push_back(
        fmt::format(R"("{}":{{"operations":{},{}}})", name, latency.count(), percentiles(latency)));
  }
  meter.print(result.calls, fmt::format(R"(,"calls":{{{}}})", fmt::join(calls, ",")));
}

void raise_file_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

SessionMaker session_maker(const Options& options) {
  if (options.server == "etcd") return make_etcd_session;
  if (options.server == "zookeeper") return make_zookeeper_session;
  return [token = options.token] { return make_http_session(token); };
}

int run(const Options& options) {
  raise_file_limit();
  end_loops_on_sigterm();
  const SessionMaker make_session = session_maker(options);
  Driver driver(options.host, options.ports, make_session, options.tls);
  if (options.workload == "canary") {
    fmt::print("{{\"workload\":\"canary\",\"fdatasync_per_second\":{:.0f}}}\n",
               fdatasync_rate(options.folder));
  } else if (options.workload == "fill") {
    fill(options, driver);
  } else if (options.workload == "fill-txn") {
    fill_in_transactions(options, driver, key_of);
  } else if (options.workload == "fill-pods") {
    fill_in_transactions(options, driver, pod_key);
  } else if (options.workload == "kubernetes") {
    kubernetes(options);
  } else if (options.workload == "create") {
    create(options, driver);
  } else if (options.workload == "put") {
    run_loop(options, driver, Operation::Kind::put);
  } else if (options.workload == "cas") {
    run_loop(options, driver, Operation::Kind::compare_and_put);
  } else if (options.workload == "fill-many") {
    in_batches(options, driver, Operation::Kind::create_many);
  } else if (options.workload == "list") {
    in_batches(options, driver, Operation::Kind::list_page);
  } else if (options.workload == "get") {
    run_loop(options, driver, Operation::Kind::get);
  } else if (options.workload == "stale") {
    run_loop(options, driver, Operation::Kind::get_stale);
  } else if (options.workload == "ask") {
    ask(options, driver);
  } else if (options.workload == "watch") {
    fan_out(options, driver, make_session, Operation::Kind::watch);
  } else if (options.workload == "events") {
    stream_events(options, driver);
  } else if (options.workload == "follow") {
    const bool has_streams = options.server == "http";
    fan_out(options, driver, make_session,
            has_streams ? Operation::Kind::follow : Operation::Kind::watch);
  } else {
    park(options, driver, options.workload == "parked-hot");
  }
  return 0;
}

}  // namespace

}  // namespace conclave::bench

int main(int argc, char** argv) try {
  conclave::bench::Options options;
  CLI::App app("Closed-loop load on one server; prints one JSON object.");
  app.add_option("--server", options.server, "Protocol")
      ->check(CLI::IsMember({"http", "etcd", "zookeeper"}));
  app.add_option("--workload", options.workload, "What to do")
      ->check(CLI::IsMember({"canary", "fill", "create", "put", "get", "stale", "ask", "watch",
                             "follow", "parked", "parked-hot", "cas", "fill-many", "list", "events",
                             "fill-txn", "fill-pods", "kubernetes"}));
  app.add_option("--host", options.host, "IPv4 address of the servers");
  app.add_option("--port", options.ports, "Their ports; connections are spread over them");
  app.add_option("--pid", options.pids, "Their processes; memory is that of the first, the leader");
  app.add_option("--connections", options.connections, "Connections, one operation each");
  app.add_option("--depth", options.depth, "For zookeeper: operations in flight on a connection")
      ->check(CLI::PositiveNumber);
  app.add_option("--seconds", options.seconds, "Measured time");
  app.add_option("--warm-up", options.warm_up, "Time before measuring");
  app.add_option("--keys", options.keys, "Keys in use");
  app.add_option("--first-key", options.first_key, "Number of the first of them");
  app.add_option("--batch", options.batch, "Keys in one request of list or a batched fill")
      ->check(CLI::PositiveNumber);
  app.add_option("--value-bytes", options.value_bytes, "Size of the values");
  app.add_option("--seed", options.seed, "Of the random keys");
  app.add_option("--rate", options.rate, "Reads or writes a second; latencies include the pauses");
  app.add_option("--folder", options.folder, "Where the canary writes");
  app.add_flag("--tls", options.tls, "Use TLS");
  app.add_option("--token", options.token, "Sent as X-Consul-Token");
  app.add_option("--target", options.target,
                 "What `ask` asks for; {} stands for a random number below --keys, {any} for any");
  CLI11_PARSE(app, argc, argv);
  return conclave::bench::run(options);
} catch (const std::exception& error) {
  std::fprintf(stderr, "bench_load: %s\n", error.what());
  return 1;
}
