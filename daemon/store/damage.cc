#include "daemon/store/damage.h"

#include <mutex>
#include <utility>

#include "base/core/assert.h"
#include "base/run/log.h"

namespace conclave::daemon {
namespace {

struct DamageHandling {
  std::mutex mutex;
  DamageHandler handler;
};

DamageHandling& damage_handling() {
  static DamageHandling handling;
  return handling;
}

thread_local const SkipDamagedRows* skipping_on_this_thread = nullptr;

}  // namespace

void set_damage_handler(DamageHandler handler) {
  const std::lock_guard lock(damage_handling().mutex);
  damage_handling().handler = std::move(handler);
}

void die_of_damage(const std::string& sentence) {
  // Held to the end: other threads that find damage wait here.
  const std::lock_guard lock(damage_handling().mutex);
  if (damage_handling().handler) damage_handling().handler(sentence);
  die("store", sentence);
}

SkipDamagedRows::SkipDamagedRows(std::function<void(std::string_view)> report)
    : report_(std::move(report)) {
  CONCLAVE_ASSERT(skipping_on_this_thread == nullptr);
  skipping_on_this_thread = this;
}

SkipDamagedRows::~SkipDamagedRows() { skipping_on_this_thread = nullptr; }

bool SkipDamagedRows::skips(std::string_view key) {
  if (skipping_on_this_thread == nullptr) return false;
  skipping_on_this_thread->report_(key);
  return true;
}

}  // namespace conclave::daemon
