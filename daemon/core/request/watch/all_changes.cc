#include "daemon/core/request/watch/all_changes.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "daemon/core/request/authorization/permissions.h"
#include "daemon/core/request/authorization/permitted_rows.h"

namespace conclave::daemon {

namespace {

/// A state with a single row, so that PermittedRows can authorize that row.
class OneRow final : public ReadRows {
 public:
  std::optional<std::string_view> get(std::string_view key) const override {
    return key == key_ ? std::optional(row_) : std::nullopt;
  }
  void scan(std::string_view, Visitor) const override {}
  void show(std::string_view key, std::string_view row) {
    key_ = key;
    row_ = row;
  }

 private:
  std::string_view key_;
  std::string_view row_;
};

bool sees_everything(const PermittedRows& rows) {
  using enum api::Resource;
  return std::ranges::all_of(std::initializer_list<api::Resource>{key, node, service, session},
                             [&](api::Resource resource) { return rows.shows_all(resource); });
}

}  // namespace

void on_changes(AccessContext& context, std::function<void()> callback) {
  Guard::open(context.hub).on_publish(std::move(callback));
}

Result<void> with_read_filter(AccessContext& context, const Requester& requester,
                              FunctionRef<void(MaySee may_see)> use) {
  if (!context.settings->acl.enabled) {
    use([](std::string_view, std::string_view, std::string_view) { return true; });
    return {};
  }
  CONCLAVE_TRY_ASSIGN(const CachedGrant cached, grant_now(context, requester));
  OneRow one;
  const PermittedRows permitted(one, *cached.grant, context.settings->grant_settings(),
                                context.clock.wall_now());
  use([&](std::string_view key, std::string_view row, std::string_view node) {
    if (row.empty()) return sees_everything(permitted);
    one.show(key, row);
    return permitted.get(key).has_value() &&
           (node.empty() || permitted.check(api::Resource::node, api::Level::read, node));
  });
  return {};
}

}  // namespace conclave::daemon
