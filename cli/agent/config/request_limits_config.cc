#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>

#include "api/codec/reader.h"
#include "api/formats/hcl/shape.h"
#include "cli/agent/config/load_steps.h"

namespace conclave::cli {
namespace {

/// The limits.request_limits block. A rate of -1 means unlimited.
struct LimitsBody {
  std::string mode = "disabled";
  double read_rate = -1;
  double write_rate = -1;
  double address_read_rate = -1;
  double address_write_rate = -1;
  double token_read_rate = -1;
  double token_write_rate = -1;

  static constexpr auto fields() {
    using api::field;
    using L = LimitsBody;
    return api::FieldTable{field(0, "mode", &L::mode),
                           field(0, "read_rate", &L::read_rate),
                           field(0, "write_rate", &L::write_rate),
                           field(0, "address_read_rate", &L::address_read_rate),
                           field(0, "address_write_rate", &L::address_write_rate),
                           field(0, "token_read_rate", &L::token_read_rate),
                           field(0, "token_write_rate", &L::token_write_rate)};
  }
};

struct LimitModeName {
  std::string_view name;
  api::LimitMode mode;
};
constexpr LimitModeName limit_modes[] = {{"disabled", api::LimitMode::disabled},
                                         {"permissive", api::LimitMode::permissive},
                                         {"enforcing", api::LimitMode::enforcing}};

struct RateName {
  std::string_view name;
  double LimitsBody::* rate;
  api::RequestRates api::RequestLimitOptions::* of;
  double api::RequestRates::* kind;
};
constexpr RateName rate_names[] = {
    {"read_rate", &LimitsBody::read_rate, &api::RequestLimitOptions::all,
     &api::RequestRates::reads},
    {"write_rate", &LimitsBody::write_rate, &api::RequestLimitOptions::all,
     &api::RequestRates::writes},
    {"address_read_rate", &LimitsBody::address_read_rate, &api::RequestLimitOptions::address,
     &api::RequestRates::reads},
    {"address_write_rate", &LimitsBody::address_write_rate, &api::RequestLimitOptions::address,
     &api::RequestRates::writes},
    {"token_read_rate", &LimitsBody::token_read_rate, &api::RequestLimitOptions::token,
     &api::RequestRates::reads},
    {"token_write_rate", &LimitsBody::token_write_rate, &api::RequestLimitOptions::token,
     &api::RequestRates::writes},
};

}  // namespace

Result<void> fill_request_limits(const Settings& settings, AgentConfig& config) {
  const api::JsonValue* given = settings.any("limits.request_limits");
  if (given == nullptr) return {};
  const std::string place = settings.place_of("limits.request_limits");
  LimitsBody body;
  const auto read = api::read_json(api::hcl::fitted<LimitsBody>(*given), body, api::request_rules);
  if (!read) return fail(place, read.error());
  const auto* const known = std::ranges::find(limit_modes, body.mode, &LimitModeName::name);
  if (known == std::end(limit_modes)) {
    return refuse(
        fmt::format("{}.mode must be \"disabled\", \"permissive\" or \"enforcing\", not \"{}\"",
                    place, body.mode));
  }
  config.request_limits.mode = known->mode;
  for (const RateName& one : rate_names) {
    const double rate = body.*one.rate;
    if (rate == -1) continue;
    if (!(rate >= 1 && rate <= 1e9)) {
      return refuse(fmt::format("{}.{} must be at least 1, or -1 for no limit", place, one.name));
    }
    config.request_limits.*one.of.*one.kind = rate;
  }
  return {};
}

}  // namespace conclave::cli
