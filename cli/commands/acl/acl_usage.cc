#include <algorithm>
#include <string>
#include <string_view>

#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

using enum AclAction;
using enum AclKind;

struct Usage {
  AclKind kind;
  AclAction action;
  std::string_view text;  ///< Help text, without the "Usage: conclave " prefix.
};

constexpr Usage usages[] = {
    {token, create, R"(acl token create [flags]

  Creates a token and prints it with its secret. The token has the combined permissions of its
  policies, roles and identities, and needs at least one of them.

      $ conclave acl token create -description "the shop" -policy-name shop)"},
    {token, read, R"(acl token read [flags]

  Shows the token with the given AccessorID, or with -self the token used for the request.

      $ conclave acl token read -id 4be56c77 -expanded)"},
    {token, update, R"(acl token update [flags]

  Updates a token. Fields without a flag are unchanged. -policy-name, -role-name and the other list
  flags replace the existing list; their `append-` variants add to it.

      $ conclave acl token update -id 4be56c77 -append-policy-name orders)"},
    {token, erase, R"(acl token delete [flags]

  Deletes a token. Requests with its secret are refused from then on.

      $ conclave acl token delete -id 4be56c77)"},
    {token, list, R"(acl token list [flags]

  Lists all tokens.)"},
    {token, clone, R"(acl token clone [flags]

  Creates a new token with the same permissions as an existing one.

      $ conclave acl token clone -id 4be56c77 -description "the second shop")"},
    {policy, create, R"(acl policy create [flags]

  Creates a policy: a named set of rules that can be attached to tokens and roles.

      $ conclave acl policy create -name shop -rules 'key_prefix "shop/" { policy = "write" }')"},
    {policy, read, R"(acl policy read [flags]

  Shows a policy with its rules.

      $ conclave acl policy read -name shop)"},
    {policy, update, R"(acl policy update [flags]

  Updates a policy. Fields without a flag are unchanged, unless -no-merge is given.

      $ conclave acl policy update -name shop -rules @shop.hcl)"},
    {policy, erase, R"(acl policy delete [flags]

  Deletes a policy. It is removed from all tokens and roles.

      $ conclave acl policy delete -name shop)"},
    {policy, list, R"(acl policy list [flags]

  Lists all policies, without their rules.)"},
    {role, create, R"(acl role create [flags]

  Creates a role: a named set of policies and identities that tokens can share. It needs at least
  one policy or identity.

      $ conclave acl role create -name developers -policy-name shop)"},
    {role, read, R"(acl role read [flags]

  Shows a role.

      $ conclave acl role read -name developers)"},
    {role, update, R"(acl role update [flags]

  Updates a role. Policies and identities are added to the existing ones, unless -no-merge is
  given.

      $ conclave acl role update -id c630d4ef -policy-name orders)"},
    {role, erase, R"(acl role delete [flags]

  Deletes a role. It is removed from all tokens.

      $ conclave acl role delete -name developers)"},
    {role, list, R"(acl role list [flags]

  Lists all roles.)"},
    {auth_method, create, R"(acl auth-method create [flags]

  Creates an auth method, which defines a trusted identity provider for logins. Binding rules
  determine the permissions that a login gets.

      $ conclave acl auth-method create -name ci -type jwt -max-token-ttl 1h -config @ci.json)"},
    {auth_method, read, R"(acl auth-method read [flags]

  Shows an auth method with its configuration.

      $ conclave acl auth-method read -name ci)"},
    {auth_method, update, R"(acl auth-method update [flags]

  Updates an auth method. Fields without a flag are unchanged, unless -no-merge is given. -config
  replaces the whole configuration.

      $ conclave acl auth-method update -name ci -max-token-ttl 30m)"},
    {auth_method, erase, R"(acl auth-method delete [flags]

  Deletes an auth method, its binding rules and all tokens that it issued.

      $ conclave acl auth-method delete -name ci)"},
    {auth_method, list, R"(acl auth-method list [flags]

  Lists all auth methods.)"},
    {binding_rule, create, R"(acl binding-rule create [flags]

  Creates a binding rule, which grants permissions to logins through an auth method.

      $ conclave acl binding-rule create -method ci -bind-type role -bind-name 'ci-${value.team}' \
          -selector 'value.branch == main')"},
    {binding_rule, read, R"(acl binding-rule read [flags]

  Shows a binding rule.

      $ conclave acl binding-rule read -id 43cb72df)"},
    {binding_rule, update, R"(acl binding-rule update [flags]

  Updates a binding rule. Fields without a flag are unchanged, unless -no-merge is given.

      $ conclave acl binding-rule update -id 43cb72df -bind-name deployers)"},
    {binding_rule, erase, R"(acl binding-rule delete [flags]

  Deletes a binding rule. Existing tokens are not affected.

      $ conclave acl binding-rule delete -id 43cb72df)"},
    {binding_rule, list, R"(acl binding-rule list [flags]

  Lists all binding rules, or those of one auth method.

      $ conclave acl binding-rule list -method ci)"},
};

}  // namespace

std::string acl_usage(AclKind kind, AclAction action) {
  const auto at = std::ranges::find_if(
      usages, [&](const Usage& one) { return one.kind == kind && one.action == action; });
  return "Usage: conclave " + std::string(at->text);
}

}  // namespace conclave::cli
