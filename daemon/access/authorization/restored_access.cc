#include "daemon/access/authorization/restored_access.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <utility>

#include "api/acl/built_in.h"
#include "api/acl/rules.h"
#include "base/core/text.h"
#include "daemon/state/acl.h"
#include "daemon/state/commands.h"
#include "daemon/tables/acl.h"
#include "daemon/tables/key.h"
#include "daemon/tables/meta.h"
#include "daemon/tables/registry.h"

namespace conclave::daemon {
namespace {

using Tokens = std::vector<api::AclToken>;

Tokens tokens_in(const ReadRows& rows) {
  Tokens tokens;
  visit_acl_tokens(rows, [&](const api::AclToken& token) {
    tokens.push_back(token);
    return true;
  });
  return tokens;
}

bool is_anonymous(const api::AclToken& token) {
  return token.accessor_id == api::anonymous_token_id;
}

bool has_permissions(const api::AclToken& token) {
  return !token.policies.empty() || !token.roles.empty() || !token.service_identities.empty() ||
         !token.node_identities.empty() || !token.templated_policies.empty();
}

bool links_management(const std::vector<api::AclLink>& policies) {
  return std::ranges::find(policies, api::management_policy_id, &api::AclLink::id) !=
         policies.end();
}

/// A token of a login goes with its auth method, so an operator cannot rely on it.
bool is_management_token(const ReadRows& rows, const api::AclToken& token, Nanos now) {
  const bool has_expired = token.expires_at != Nanos{} && token.expires_at <= now;
  if (has_expired || !token.auth_method.empty() || is_anonymous(token)) return false;
  return links_management(token.policies) ||
         std::ranges::any_of(token.roles, [&](const api::AclLink& link) {
           const auto role = find_acl_role(rows, link.id);
           return role && links_management(role->policies);
         });
}

/// Changes the snapshot's rows through the state machine, so that their indexes follow.
class AccessMerge {
 public:
  AccessMerge(const MemoryRows& snapshot, const RestoreTarget& target)
      : snapshot_(snapshot), target_(target), rows_(snapshot) {}

  RestoredAccess run() {
    const Tokens theirs = tokens_in(snapshot_);
    if (std::ranges::all_of(theirs, is_anonymous) && !tokens_in(target_.rows).empty()) {
      keep_all();
    } else if (!theirs.empty()) {
      note_source(theirs);
      keep_node_secrets(theirs);
      keep_management(theirs);
      keep_anonymous();
      note_policies();
    }
    finish_meta();
    return {.rows = std::move(rows_), .notes = std::move(notes_)};
  }

 private:
  bool write(WriteAcl command) {
    ChangeSet ignored;
    return apply(command, ApplyTime{}, rows_, ignored).done;
  }
  /// False if its secret belongs to another token, or a link leads nowhere.
  bool put(api::AclToken token) {
    const auto before = find_acl_token(rows_, token.accessor_id);
    token.modify_index = before ? before->modify_index : 0;
    api::set_hash(token);
    return write({.objects = {std::move(token)}});
  }
  /// Adds a policy of this cluster that the snapshot lacks. False if its id or name stands for
  /// other rules there.
  bool add_policy(api::AclLink& link) {
    auto policy = find_acl_policy(target_.rows, link.id);
    if (!policy) return false;
    auto there = find_acl_policy(rows_, link.id);
    if (!there) there = find_acl_policy_by_name(rows_, policy->name);
    if (there) {
      link.id = there->id;
      return there->rules == policy->rules;
    }
    policy->modify_index = 0;
    return write({.objects = {std::move(*policy)}});
  }

  void keep_all() {
    rows_ = target_.rows;
    notes_.emplace_back("The snapshot has no tokens: this cluster keeps its tokens and policies.");
  }

  void note_source(const Tokens& theirs) {
    const auto missing_in = [](const ReadRows& rows, const Tokens& tokens) {
      return std::ranges::count_if(tokens, [&](const api::AclToken& token) {
        return node_of_token(token) == nullptr && !is_anonymous(token) &&
               !find_acl_token(rows, token.accessor_id);
      });
    };
    notes_.push_back(fmt::format(
        "Tokens and policies are the snapshot's. Tokens that only the snapshot has, and that work "
        "afterwards: {}. Tokens that only this cluster has: {}; they end unless named below.",
        missing_in(target_.rows, theirs), missing_in(snapshot_, tokens_in(target_.rows))));
    if (target_.has_access_control) return;
    notes_.emplace_back(
        "This cluster has no access control, so they have no effect yet and every client may read "
        "everything. `conclave cluster secure` will need a management token of the snapshot.");
  }

  /// A node keeps the services that either state lets it write.
  void keep_node_secrets(const Tokens& theirs) {
    for (api::AclToken token : theirs) {
      const std::string* node = node_of_token(token);
      if (node == nullptr || find_acl_token(target_.rows, token.accessor_id)) continue;
      const bool is_revoked = std::ranges::any_of(
          target_.revoked, [&](const auto& one) { return equal_ignoring_case(one.node, *node); });
      if (is_revoked) {
        write({.removed = {{AclKind::token, token.accessor_id}}});
        continue;
      }
      // No secret has this hash. The leader makes a new one when the node asks for its token.
      token.secret_hash.data = token.accessor_id.substr(0, token.secret_hash.data.size());
      token.sealed_secret = {};
      put(std::move(token));
    }
    for (api::AclToken token : tokens_in(target_.rows)) {
      if (node_of_token(token) == nullptr) continue;
      auto& services = token.service_identities;
      const auto former = find_acl_token(snapshot_, token.accessor_id).value_or(api::AclToken{});
      for (const api::AclServiceIdentity& service : former.service_identities) {
        if (std::ranges::find(services, service) == services.end()) services.push_back(service);
      }
      token.policies = former.policies;
      token.roles = former.roles;
      put(std::move(token));
    }
  }

  void keep_management(const Tokens& theirs) {
    const bool has_any = std::ranges::any_of(theirs, [&](const auto& token) {
      return is_management_token(snapshot_, token, target_.now);
    });
    const std::string own_hash = hash_of_secret(target_.operator_token);
    std::vector<std::string> kept;
    for (api::AclToken token : tokens_in(target_.rows)) {
      const bool is_own = token.secret_hash.data == own_hash;
      if (!is_management_token(target_.rows, token, target_.now) || (has_any && !is_own)) continue;
      const auto theirs_too = find_acl_token(snapshot_, token.accessor_id);
      if (theirs_too && theirs_too->secret_hash == token.secret_hash &&
          is_management_token(snapshot_, *theirs_too, target_.now)) {
        continue;
      }
      api::AclLink management{.id = std::string(api::management_policy_id)};
      add_policy(management);
      token.policies = {std::move(management)};
      token.roles.clear();
      if (put(token)) kept.push_back(token.accessor_id);
    }
    if (!kept.empty())
      notes_.push_back("Management tokens of this cluster that stay: " + some_of(kept) + ".");
    if (!target_.has_access_control) return;
    const auto own = find_acl_token_by_secret(rows_, target_.operator_token);
    notes_.emplace_back(own ? "The token of this request goes on working."
                            : "The token of this request ends: use a management token afterwards.");
  }

  /// DNS depends on it.
  void keep_anonymous() {
    auto ours = find_acl_token(target_.rows, api::anonymous_token_id);
    const auto theirs = find_acl_token(snapshot_, api::anonymous_token_id);
    if (theirs && has_permissions(*theirs)) {
      notes_.emplace_back("Requests without a token may do what the snapshot allows them.");
      return;
    }
    if (!ours || ours->policies.empty()) return;
    std::vector<api::AclLink> policies;
    for (api::AclLink link : ours->policies) {
      if (!find_acl_policy(target_.rows, link.id)) continue;
      // Without one of them, which may deny something, the others could allow too much.
      if (!add_policy(link)) {
        notes_.emplace_back(
            "Requests without a token lose their permissions, so DNS may find nothing: the "
            "snapshot "
            "has other rules for a policy of the anonymous token.");
        return;
      }
      policies.push_back(std::move(link));
    }
    if (!ours->roles.empty()) {
      notes_.emplace_back(
          "Requests without a token lose their permissions: the anonymous token has roles.");
      return;
    }
    ours->policies = std::move(policies);
    if (put(std::move(*ours)))
      notes_.emplace_back("Requests without a token keep their permissions.");
  }

  void note_policies() {
    std::vector<std::string> unreadable;
    visit_acl_policies(rows_, [&](const api::AclPolicy& policy) {
      if (!api::parse_rules(policy.rules)) unreadable.push_back(policy.name);
      return true;
    });
    if (unreadable.empty()) return;
    notes_.push_back(
        "Policies whose rules cannot be read; their tokens fail until you write them again: " +
        some_of(unreadable) + ".");
  }

  /// Takes back what the writes above did besides their rows.
  void finish_meta() {
    std::vector<std::string> changes;
    rows_.scan_prefix(table_key(Table::changes), [&](std::string_view key, std::string_view) {
      changes.emplace_back(key);
      return true;
    });
    for (const std::string& key : changes) rows_.erase(key);
    Meta meta = read_meta(snapshot_);
    const Meta ours = read_meta(target_.rows);
    if (meta.acl_bootstrap_index == 0) meta.acl_bootstrap_index = ours.acl_bootstrap_index;
    if (meta.acl_index == 0 && ours.acl_index != 0) {
      meta.acl_index = meta.revision;
      meta.feature_level = std::max(meta.feature_level, access_control_level);
    }
    rows_.put(meta_key(), api::encode_record(meta));
  }

  const MemoryRows& snapshot_;
  const RestoreTarget& target_;
  MemoryRows rows_;
  std::vector<std::string> notes_;
};

}  // namespace

RestoredAccess restore_access(const MemoryRows& snapshot, const RestoreTarget& target) {
  return AccessMerge(snapshot, target).run();
}

std::string some_of(const std::vector<std::string>& names) {
  constexpr std::size_t named_max = 20;
  const auto named = std::span(names).first(std::min(names.size(), named_max));
  std::string text = fmt::format("{}", fmt::join(named, ", "));
  if (named.size() == names.size()) return text;
  return fmt::format("{} and {} more", text, names.size() - named.size());
}

}  // namespace conclave::daemon
