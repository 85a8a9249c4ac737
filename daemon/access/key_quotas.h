#pragma once

/// Quotas of keys below prefixes, and of tokens. For a token count all keys that it may write,
/// whoever wrote them: so the state says how many those are, without a note of each key's author,
/// and every server finds the same, also after a restart. It refuses only that token's writes.
///
/// Each server counts, again and again, what there is, and adds what it has admitted since; so what
/// several servers admit at the same moment may exceed a quota a little. Removals always pass.

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "api/acl/grant.h"
#include "api/model/key_quota.h"
#include "base/core/result.h"
#include "base/run/loop.h"
#include "daemon/access/authorization/grants.h"
#include "daemon/command/command.h"
#include "daemon/store/rows.h"
#include "daemon/store/store.h"

namespace conclave::daemon {

struct KeyUsage {
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;

  friend bool operator==(const KeyUsage&, const KeyUsage&) = default;
};

/// Which keys count for a quota.
struct QuotaArea {
  std::vector<std::string> prefixes;  ///< None below another.
  api::SharedGrant writer;            ///< Only those that it may write; nullptr: all.
};

class KeyQuotas {
 public:
  explicit KeyQuotas(std::vector<api::KeyQuota> quotas, const GrantSettings& acl = {});

  const std::vector<api::KeyQuota>& quotas() const { return quotas_; }

  // Any thread.
  /// ErrorCode::failed with a sentence that names the quota, for a command that would exceed one.
  /// `rows`: the state as it is, which shows what the command would replace. `token`: AccessorID of
  /// whose command it is; "" = no access control.
  Result<void> admit(const ReadRows& rows, const CommandBody& body, std::string_view token = {});
  /// Of quotas()[n], by the rules that there are now. `now` is Unix time.
  QuotaArea area_of(std::size_t n, const ReadRows& rows, Nanos now) const;
  /// Begins a count of what is below quotas()[n]: from now on growth is added to it.
  void begin_count(std::size_t n);
  void end_count(std::size_t n, KeyUsage found);

 private:
  /// One key may be below several prefixes.
  struct Growth {
    std::vector<KeyUsage> by_quota;
  };
  void add_growth(const ReadRows& rows, const KvOp& op, std::string_view token,
                  Growth& growth) const;

  const std::vector<api::KeyQuota> quotas_;
  const std::string datacenter_;
  GrantSettings acl_;  ///< Refers to datacenter_.
  std::mutex mutex_;
  // Guarded by mutex_, by quota:
  std::vector<KeyUsage> used_;   ///< As of the last count, with what was admitted since it began.
  std::vector<KeyUsage> grown_;  ///< Since the present count began.
};

/// Counts every second, until nobody else has the quotas any more. On `main`, whose reader it is,
/// in pieces that hold up nobody. Both outlive the task.
Task<void> keep_counting(Loop* main, Reader* reader, std::weak_ptr<KeyQuotas> quotas);

}  // namespace conclave::daemon
