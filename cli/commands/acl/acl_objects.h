#pragma once

/// The objects of access control as the command line knows them. One table has all that differs
/// between the five kinds, because their commands are alike.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "api/codec/json_value.h"
#include "base/core/result.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/flags.h"

namespace conclave::cli {

enum class AclKind : std::uint8_t { token, policy, role, auth_method, binding_rule };

/// How a member is printed.
enum class AclStyle : std::uint8_t {
  text,
  time,        ///< As Go prints one: `2026-01-31 12:00:00 +0000 UTC`.
  hash,        ///< Base64 in the answer, hexadecimal on the screen.
  names,       ///< A list of texts with commas.
  method,      ///< The auth method that a token came from.
  links,       ///< Lines `ID - Name`.
  identities,  ///< Lines as acl_identity() makes them.
  block,       ///< Below the label, as it is.
  json,        ///< Below the label, indented.
};

/// Which of the outputs show a member.
enum class AclShown : std::uint8_t {
  always,
  alone,  ///< Not in lists.
  meta,   ///< With -meta.
};

struct AclLine {
  std::string_view label;
  std::string_view member;
  AclStyle style = AclStyle::text;
  AclShown shown = AclShown::always;
  bool if_any = false;  ///< Left out when the member is absent or empty.
};

/// A member of -format=json.
struct AclMember {
  std::string_view name;
  std::string_view if_absent = {};  ///< JSON to show then; "" leaves the member out.
};

struct AclObjects {
  AclKind kind;
  std::string_view noun;       ///< "binding rule", as sentences call one.
  std::string_view path;       ///< Where one is written, and read with its id behind.
  std::string_view list_path;  ///< Where all are read.
  std::string_view id;         ///< The member that paths name it by.
  std::string_view heading;  ///< The member in front of each in lists; "" = none, and a blank line
                             ///< between them.
  std::size_t label_width;   ///< Of one alone; it is 14 in lists with headings.
  std::span<const AclLine> lines;
  std::span<const AclMember> members;
  /// A name that may stand for the id of a built-in object.
  std::string_view built_in;
  std::string_view built_in_id;
};

const AclObjects& acl_objects(AclKind kind);

/// The id of which `begins` is the beginning. The error says that there is none, or more than one.
Result<std::string> complete_acl_id(const AgentClient& client, AclKind kind,
                                    const std::string& begins);

/// -format and -meta.
struct AclFormat {
  bool json = false;
  bool meta = false;
};
/// An unknown format is an error, found before anything is changed.
Result<AclFormat> read_acl_format(const ParsedFlags& flags);

/// An object, or a list of them, as the commands print it, with the last newline.
std::string show_acl_object(const AclObjects& objects, const api::JsonValue& object,
                            const AclFormat& format);
std::string show_acl_list(const AclObjects& objects, const api::JsonValue& list,
                          const AclFormat& format);

// acl_expanded.cc
/// `acl token read -expanded`: a token with the rules of everything that it has.
std::string show_expanded_token(const api::JsonValue& token, const AclFormat& format);

/// The text of a member; "" if there is none.
std::string acl_text(const api::JsonValue& object, std::string_view member);
/// The entries of a member that is a list; none if there is no such member.
std::span<const api::JsonValue> acl_entries(const api::JsonValue& object, std::string_view member);
/// `web (Datacenters: all)` or `n1 (Datacenter: dc1)`.
std::string acl_identity(const api::JsonValue& identity);
/// `printable`, but lines and tabs stay.
std::string printable_lines(std::string_view text);

// login_oidc.cc
/// Shows where the person has to log in, waits until his browser comes back to `listen`
/// ("localhost:8550", an address of this machine), and returns his new token.
Result<api::JsonValue> log_in_with_browser(Terminal& terminal, const AgentClient& client,
                                           const std::string& method, const std::string& listen,
                                           const std::map<std::string, std::string>& meta);

}  // namespace conclave::cli
