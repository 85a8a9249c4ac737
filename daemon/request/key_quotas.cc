#include "daemon/request/key_quotas.h"

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "base/core/printable.h"
#include "base/run/clock.h"
#include "base/run/sleep.h"
#include "daemon/tables/kv.h"

namespace conclave::daemon {
namespace {

/// Pause between two chunks of a count, so that other work on the loop can run.
constexpr Nanos chunk_interval = std::chrono::milliseconds(1);
constexpr std::size_t chunk_rows = 512;

std::uint64_t bytes_of(std::string_view key, std::string_view value) {
  return key.size() + value.size();
}

/// Counts one chunk of the keys after `after`, and advances `after`. Returns false at the end.
bool count_chunk(const ReadRows& rows, const std::string& prefix, const api::Grant* writer,
                 std::string& after, KeyUsage& found) {
  std::size_t seen = 0;
  visit_kv(
      rows, prefix,
      [&](const KvView& entry) {
        if (writer == nullptr || writer->allows(api::Resource::key, api::Level::write, entry.key)) {
          ++found.keys;
          found.bytes += bytes_of(entry.key, entry.value);
        }
        if (++seen < chunk_rows) return true;
        after = entry.key;
        return false;
      },
      after);
  return seen == chunk_rows;
}

Result<void> check_usage(const api::KeyQuota& quota, const KeyUsage& used, const KeyUsage& more) {
  const bool has_room = (quota.keys == 0 || used.keys + more.keys <= quota.keys) &&
                        (quota.bytes == 0 || used.bytes + more.bytes <= quota.bytes);
  if (has_room || (more.keys == 0 && more.bytes == 0)) return {};
  std::string limits;
  if (quota.keys != 0) limits += fmt::format("{} of {} keys", used.keys, quota.keys);
  if (quota.bytes != 0) {
    limits += fmt::format("{}{} of {} bytes", limits.empty() ? "" : ", ", used.bytes, quota.bytes);
  }
  if (!quota.token.empty()) {
    return fail(ErrorCode::failed, Reason::no_space,
                fmt::format("quota exceeded for this token ({} that it may write): delete keys, or "
                            "raise storage.token_quotas",
                            limits));
  }
  return fail(
      ErrorCode::failed, Reason::no_space,
      fmt::format("quota exceeded for prefix {} ({}): delete keys, or raise storage.key_quotas",
                  in_quotes(quota.prefix), limits));
}

}  // namespace

KeyQuotas::KeyQuotas(std::vector<api::KeyQuota> quotas, const GrantSettings& acl)
    : quotas_(std::move(quotas)),
      datacenter_(acl.datacenter),
      acl_(acl),
      used_(quotas_.size()),
      grown_(quotas_.size()) {
  acl_.datacenter = datacenter_;
}

QuotaArea KeyQuotas::area_of(std::size_t n, const ReadRows& rows, Nanos now) const {
  const api::KeyQuota& quota = quotas_[n];
  if (quota.token.empty()) return {.prefixes = {quota.prefix}, .writer = nullptr};
  auto grant = grant_of_accessor(rows, quota.token, acl_, now);
  if (!acl_.enabled || !grant) return {};
  auto prefixes = (*grant)->permissions.prefixes_with(api::Resource::key, api::Level::write);
  return {.prefixes = std::move(prefixes), .writer = std::move(*grant)};
}

void KeyQuotas::add_growth(const ReadRows& rows, const KvOp& op, std::string_view token,
                           Growth& growth) const {
  if (!op.adds_to_state()) return;
  std::optional<KvView> known;
  bool is_looked_up = false;
  for (std::size_t n = 0; n < quotas_.size(); ++n) {
    const api::KeyQuota& quota = quotas_[n];
    const bool counts =
        quota.token.empty() ? op.key.starts_with(quota.prefix) : quota.token == token;
    if (!counts) continue;
    if (!std::exchange(is_looked_up, true)) known = find_kv(rows, op.key);
    const std::uint64_t before = known ? bytes_of(known->key, known->value) : 0;
    const std::uint64_t after = bytes_of(op.key, op.value.data);
    growth.by_quota.resize(quotas_.size());
    growth.by_quota[n].keys += known ? 0 : 1;
    growth.by_quota[n].bytes += after > before ? after - before : 0;
  }
}

Result<void> KeyQuotas::admit(const ReadRows& rows, const CommandBody& body,
                              std::string_view token) {
  Growth growth;
  if (const auto* op = body_as<KvOp>(body)) add_growth(rows, *op, token, growth);
  if (const auto* txn = body_as<Txn>(body)) {
    for (const KvOp& op : txn->ops) add_growth(rows, op, token, growth);
  }
  if (growth.by_quota.empty()) return {};
  const std::scoped_lock lock(mutex_);
  for (std::size_t n = 0; n < quotas_.size(); ++n) {
    CONCLAVE_TRY(check_usage(quotas_[n], used_[n], growth.by_quota[n]));
  }
  for (std::size_t n = 0; n < quotas_.size(); ++n) {
    for (KeyUsage* sum : {&used_[n], &grown_[n]}) {
      sum->keys += growth.by_quota[n].keys;
      sum->bytes += growth.by_quota[n].bytes;
    }
  }
  return {};
}

void KeyQuotas::begin_count(std::size_t n) {
  const std::scoped_lock lock(mutex_);
  grown_[n] = {};
}

void KeyQuotas::end_count(std::size_t n, KeyUsage found) {
  const std::scoped_lock lock(mutex_);
  used_[n] = {.keys = found.keys + grown_[n].keys, .bytes = found.bytes + grown_[n].bytes};
}

Task<void> recount_quotas(Loop* main, Reader* reader, std::shared_ptr<KeyQuotas> counted) {
  for (std::size_t n = 0; n < counted->quotas().size(); ++n) {
    counted->begin_count(n);
    KeyUsage found;
    const QuotaArea area = counted->area_of(n, reader->open().rows(), system_clock().wall_now());
    for (const std::string& prefix : area.prefixes) {
      std::string after;
      while (count_chunk(reader->open().rows(), prefix, area.writer.get(), after, found)) {
        co_await sleep_for(*main, chunk_interval);
      }
    }
    counted->end_count(n, found);
  }
}

}  // namespace conclave::daemon
