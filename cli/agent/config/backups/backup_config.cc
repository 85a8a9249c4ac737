#include "cli/agent/config/load_steps.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "api/cloud/object_store/envelope.h"
#include "api/cloud/object_store/object_store.h"
#include "base/run/file.h"

namespace conclave::cli {
namespace {

using Schedule = api::BackupSchedule;
constexpr std::pair<std::string_view, std::string Schedule::*> backup_texts[] = {
    {"backup.access_key_id", &Schedule::access_key_id},
    {"backup.destination", &Schedule::destination},
    {"backup.interval", &Schedule::interval},
    {"backup.max_age", &Schedule::max_age},
    {"backup.secret_access_key", &Schedule::secret_access_key},
    {"backup.ship_interval", &Schedule::ship_interval}};

Result<std::string> read_recipient(const std::string& path) {
  CONCLAVE_TRY_ASSIGN(std::string pem, read_file(path, 64 << 10));
  CONCLAVE_TRY(api::recipient_fingerprint(pem));
  return pem;
}

}  // namespace

Result<void> fill_backup(const Settings& settings, AgentConfig& config) {
  if (config.verification_interval < Nanos{})
    return refuse(settings.place_of("verification.interval") + " must not be negative");
  Schedule schedule;
  for (const auto& [path, member] : backup_texts) {
    if (auto text = settings.text(path); text && !text->empty()) schedule.*member = *text;
  }
  if (const auto retain = settings.integer("backup.retain"))
    schedule.retain = static_cast<std::uint64_t>(std::max<std::int64_t>(*retain, 0));
  const std::string key_file = settings.text("backup.public_key_file").value_or("");
  if (schedule == Schedule{} && key_file.empty()) return {};
  if (schedule.destination.empty() || !config.server) {
    config.warnings.emplace_back(config.server ? "backup has no effect without backup.destination"
                                               : "backup has no effect: only servers make backups");
    return {};
  }
  if (const auto timing = api::backup_timing(schedule); !timing)
    return fail("backup", timing.error());
  if (const auto checked = api::check_destination(schedule.destination); !checked)
    return fail(settings.place_of("backup.destination"), checked.error());
  if (schedule.access_key_id.empty() != schedule.secret_access_key.empty())
    return refuse("backup.access_key_id and backup.secret_access_key must be set together");
  if (!key_file.empty()) {
    auto pem = read_recipient(key_file);
    if (!pem) return fail(settings.place_of("backup.public_key_file"), pem.error());
    schedule.public_key = std::move(*pem);
  }
  config.backup = std::move(schedule);
  return {};
}

}  // namespace conclave::cli
