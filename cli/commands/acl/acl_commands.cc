#include "cli/commands/acl/acl_objects.h"

namespace conclave::cli {
namespace {

using enum AclAction;
using enum AclKind;

const DeclaredCommand acl_commands[] = {
    acl_command(token, create, "Create a token", R"(
  Creates a token and prints it with its secret. The token has the combined permissions of its
  policies, roles and identities, and needs at least one of them.

      $ conclave acl token create -description "the shop" -policy-name shop)"),
    acl_command(token, read, "Show a token", R"(
  Shows the token with the given AccessorID, or with -self the token used for the request.

      $ conclave acl token read -id 4be56c77 -expanded)"),
    acl_command(token, update, "Update a token", R"(
  Updates a token. Fields without a flag are unchanged. -policy-name, -role-name and the other list
  flags replace the existing list; their `append-` variants add to it.

      $ conclave acl token update -id 4be56c77 -append-policy-name orders)"),
    acl_command(token, erase, "Delete a token", R"(
  Deletes a token. Requests with its secret are refused from then on.

      $ conclave acl token delete -id 4be56c77)"),
    acl_command(token, list, "List tokens", R"(
  Lists all tokens.)"),
    acl_command(token, clone, "Create a token with the same permissions as another", R"(
  Creates a new token with the same permissions as an existing one.

      $ conclave acl token clone -id 4be56c77 -description "the second shop")"),
    acl_command(policy, create, "Create a policy", R"(
  Creates a policy: a named set of rules that can be attached to tokens and roles.

      $ conclave acl policy create -name shop -rules 'key_prefix "shop/" { policy = "write" }')"),
    acl_command(policy, read, "Show a policy", R"(
  Shows a policy with its rules.

      $ conclave acl policy read -name shop)"),
    acl_command(policy, update, "Update a policy", R"(
  Updates a policy. Fields without a flag are unchanged, unless -no-merge is given.

      $ conclave acl policy update -name shop -rules @shop.hcl)"),
    acl_command(policy, erase, "Delete a policy", R"(
  Deletes a policy. It is removed from all tokens and roles.

      $ conclave acl policy delete -name shop)"),
    acl_command(policy, list, "List policies", R"(
  Lists all policies, without their rules.)"),
    acl_command(role, create, "Create a role", R"(
  Creates a role: a named set of policies and identities that tokens can share. It needs at least
  one policy or identity.

      $ conclave acl role create -name developers -policy-name shop)"),
    acl_command(role, read, "Show a role", R"(
  Shows a role.

      $ conclave acl role read -name developers)"),
    acl_command(role, update, "Update a role", R"(
  Updates a role. Policies and identities are added to the existing ones, unless -no-merge is
  given.

      $ conclave acl role update -id c630d4ef -policy-name orders)"),
    acl_command(role, erase, "Delete a role", R"(
  Deletes a role. It is removed from all tokens.

      $ conclave acl role delete -name developers)"),
    acl_command(role, list, "List roles", R"(
  Lists all roles.)"),
    acl_command(auth_method, create, "Create an auth method", R"(
  Creates an auth method, which defines a trusted identity provider for logins. Binding rules
  determine the permissions that a login gets.

      $ conclave acl auth-method create -name ci -type jwt -max-token-ttl 1h -config @ci.json)"),
    acl_command(auth_method, read, "Show an auth method", R"(
  Shows an auth method with its configuration.

      $ conclave acl auth-method read -name ci)"),
    acl_command(auth_method, update, "Update an auth method", R"(
  Updates an auth method. Fields without a flag are unchanged, unless -no-merge is given. -config
  replaces the whole configuration.

      $ conclave acl auth-method update -name ci -max-token-ttl 30m)"),
    acl_command(auth_method, erase, "Delete an auth method", R"(
  Deletes an auth method, its binding rules and all tokens that it issued.

      $ conclave acl auth-method delete -name ci)"),
    acl_command(auth_method, list, "List auth methods", R"(
  Lists all auth methods.)"),
    acl_command(binding_rule, create, "Create a binding rule", R"(
  Creates a binding rule, which grants permissions to logins through an auth method.

      $ conclave acl binding-rule create -method ci -bind-type role -bind-name 'ci-${value.team}' \
          -selector 'value.branch == main')"),
    acl_command(binding_rule, read, "Show a binding rule", R"(
  Shows a binding rule.

      $ conclave acl binding-rule read -id 43cb72df)"),
    acl_command(binding_rule, update, "Update a binding rule", R"(
  Updates a binding rule. Fields without a flag are unchanged, unless -no-merge is given.

      $ conclave acl binding-rule update -id 43cb72df -bind-name deployers)"),
    acl_command(binding_rule, erase, "Delete a binding rule", R"(
  Deletes a binding rule. Existing tokens are not affected.

      $ conclave acl binding-rule delete -id 43cb72df)"),
    acl_command(binding_rule, list, "List binding rules", R"(
  Lists all binding rules, or those of one auth method.

      $ conclave acl binding-rule list -method ci)"),
};

}  // namespace
}  // namespace conclave::cli
