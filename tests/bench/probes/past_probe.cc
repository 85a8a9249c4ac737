/// bench_past_probe: measures current and point-in-time key reads with a million retained versions.
/// Runs the state machine and its store without log, network or HTTP. Reports CPU time, which stays
/// meaningful on a busy machine.
///
///   bench_past_probe FOLDER [VERSIONS]
///
/// Makes a million 100-byte writes, a hundred per key, with and without history. Then reads random
/// keys and lists of 100 keys: at the current revision, one version back, and at random retained
/// revisions.

#include <fmt/format.h>

#include <ctime>
#include <filesystem>

#include "base/core/rng.h"
#include "base/core/text.h"
#include "base/run/log.h"
#include "base/run/loop.h"
#include "base/run/metrics.h"
#include "daemon/core/command/command.h"
#include "daemon/core/state/state_machine.h"
#include "daemon/core/store/store.h"
#include "daemon/core/tables/history/history.h"
#include "daemon/core/tables/kv.h"
#include "daemon/core/tables/meta.h"

namespace conclave::daemon {

namespace {

constexpr std::uint64_t versions_of_a_key = 100;
constexpr std::uint64_t batch = 32;
constexpr std::uint64_t reads = 100'000;
constexpr std::uint64_t lists = 2'000;

double cpu_us() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
}

std::string key_name(std::uint64_t number) { return fmt::format("bench/{:06}", number); }

class Probe {
 public:
  Probe(Store& store, Loop& loop, std::uint64_t versions)
      : store_(store), loop_(loop), versions_(versions), keys_(versions / versions_of_a_key) {
    const auto first = store_.begin();
    initialise_state(first->rows());
    first->commit({.index = ++index_, .term = 1});
  }

  void run(CommandBody body) {
    const auto one = store_.begin();
    ChangeSet changes;
    (void)apply({.body = std::move(body)}, {.cluster_time_ms = index_}, one->rows(), changes);
    one->commit({.index = ++index_, .term = 1});
  }

  void write(const char* name) {
    const double began = cpu_us();
    for (std::uint64_t done = 0; done < versions_; done += batch) {
      const auto next = store_.begin();
      ChangeSet changes;
      const ApplyTime time{.cluster_time_ms = index_};
      for (std::uint64_t i = 0; i < batch; ++i) {
        KvOp op{.key = key_name(rng_.below(keys_)), .value = {std::string(100, 'v')}};
        op.value.data.replace(0, 16, fmt::format("{:016x}", rng_.next()));
        (void)apply({.body = std::move(op)}, time, next->rows(), changes);
      }
      next->commit({.index = ++index_, .term = 1});
      loop_.run_ready();
    }
    report(name, began, versions_);
  }

  /// `of` maps a snapshot's rows to the rows to read.
  template <class Of>
  void read(const char* name, Of of) {
    const auto reader = store_.make_reader();
    std::uint64_t found = 0;
    double began = cpu_us();
    for (std::uint64_t i = 0; i < reads; ++i) {
      const ReadSnapshot snapshot = reader->open();
      of(snapshot.rows(), [&](const ReadRows& rows) {
        found += find_kv(rows, key_name(rng_.below(keys_))).has_value() ? 1 : 0;
      });
    }
    report(fmt::format("a key {}", name), began, reads);
    began = cpu_us();
    for (std::uint64_t i = 0; i < lists; ++i) {
      const ReadSnapshot snapshot = reader->open();
      of(snapshot.rows(), [&](const ReadRows& rows) {
        const std::string prefix = key_name(rng_.below(keys_)).substr(0, 10);
        visit_kv(rows, prefix, [&](const KvView&) { return ++found > 0; });
      });
    }
    report(fmt::format("a list of 100 keys {}", name), began, lists);
    if (found == 0) fmt::print("nothing was found\n");
  }

  Rng& rng() { return rng_; }
  std::uint64_t keys() const { return keys_; }

 private:
  static void report(std::string_view name, double began, std::uint64_t count) {
    fmt::print("{}: {:.2f} us\n", name, (cpu_us() - began) / static_cast<double>(count));
  }

  Store& store_;
  Loop& loop_;
  const std::uint64_t versions_;
  const std::uint64_t keys_;
  std::uint64_t index_ = 0;
  Rng rng_{1};
};

int run_probe(const std::string& folder, std::uint64_t versions) {
  set_log_level(LogLevel::error);
  std::filesystem::remove_all(folder);
  Loop loop("main");
  Metrics metrics;
  StoreOptions options;
  options.directory = folder;
  const Result<std::unique_ptr<Store>> store = Store::open(options, loop, metrics);
  if (!store) {
    fmt::print(stderr, "bench_past_probe: {}\n", store.error().message);
    return 1;
  }
  Probe probe(**store, loop, versions);
  const auto now = [](const ReadRows& rows, auto look) { look(rows); };
  const auto lately = [&](const ReadRows& rows, auto look) {
    look(RowsAtRevision(History(rows), read_meta(rows).revision - probe.keys()));
  };
  const auto then = [&](const ReadRows& rows, auto look) {
    const Meta meta = read_meta(rows);
    const std::uint64_t age = probe.rng().below(meta.revision - meta.changes_floor);
    look(RowsAtRevision(History(rows), meta.revision - age));
  };
  probe.write("a write without history");
  probe.read("without history", now);
  probe.run(SetFeatureLevel{supported_feature_level});
  probe.write("a write with 32 MiB of history");
  probe.run(SetHistory{.config = {.bytes = api::HistoryConfig::bytes_max}});
  probe.write("a write while all is kept");
  const Meta kept = read_meta((*store)->make_reader()->open().rows());
  fmt::print("{} changes are kept\n", kept.changes_count);
  probe.read("now", now);
  probe.read("lately", lately);
  probe.read("then", then);
  (*store)->close();
  std::filesystem::remove_all(folder);
  return 0;
}

}  // namespace

}  // namespace conclave::daemon

int main(int argc, char** argv) {
  const auto versions = argc == 3 ? conclave::parse_u64(argv[2]) : std::optional(1'000'000ul);
  if ((argc == 2 || argc == 3) && versions && *versions >= 10'000) {
    return conclave::daemon::run_probe(argv[1], *versions);
  }
  fmt::print(stderr, "usage: bench_past_probe FOLDER [VERSIONS]\n");
  return 2;
}
