#include <fmt/format.h>

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "api/codec/reader.h"
#include "api/formats/hcl/shape.h"
#include "base/core/uuid.h"
#include "cli/agent/config/load_steps.h"
#include "cli/agent/config/named_blocks.h"

namespace conclave::cli {
namespace {

/// Adds the quotas under `path`. `named` is the field that receives each block's label.
Result<void> add_quotas(const Settings& settings, std::string_view path,
                        std::string api::KeyQuota::* named, AgentConfig& config) {
  using Quotas = std::map<std::string, api::KeyQuota>;
  const api::JsonValue* given = settings.any(path);
  if (given == nullptr) return {};
  const std::string place = settings.place_of(path);
  Quotas quotas;
  const auto read =
      api::read_json(api::hcl::fitted<Quotas>(joined_blocks(*given)), quotas, api::request_rules);
  if (!read) return fail(place, read.error());
  for (auto& [name, quota] : quotas) {
    if (quota.keys == 0 && quota.bytes == 0) {
      return refuse(fmt::format("{}[{}]: set a limit for keys or bytes", place, name));
    }
    if (named == &api::KeyQuota::prefix && (name.starts_with('/') || name.ends_with('*'))) {
      return refuse(
          fmt::format("{}[{}]: this would match no key: write a prefix without a leading / "
                      "and without *, such as team/",
                      place, name));
    }
    quota.*named = name;
    config.key_quotas.push_back(std::move(quota));
  }
  return {};
}

}  // namespace

Result<void> fill_key_quotas(const Settings& settings, AgentConfig& config) {
  CONCLAVE_TRY(add_quotas(settings, "storage.key_quotas", &api::KeyQuota::prefix, config));
  CONCLAVE_TRY(add_quotas(settings, "storage.token_quotas", &api::KeyQuota::token, config));
  for (const api::KeyQuota& quota : config.key_quotas) {
    if (quota.token.empty() || is_uuid(quota.token)) continue;
    return refuse(fmt::format("{}: \"{}\" is not the AccessorID of a token",
                              settings.place_of("storage.token_quotas"), quota.token));
  }
  return {};
}

}  // namespace conclave::cli
