#pragma once

/// What every client command shares: the address of the agent and the credentials for it, from
/// flags and CONSUL_* or CONCLAVE_* variables, and calls to the agent.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "api/codec/reader.h"
#include "base/core/result.h"
#include "base/net/tls/tls_context.h"
#include "cli/commands/command.h"
#include "cli/commands/flags.h"

namespace conclave::cli {

struct ClientOptions {
  std::string base_url;  ///< "http://127.0.0.1:8500", "https://…" or "unix:///path".
  std::string token;
  std::string basic_auth;  ///< "user:password", "" = none.
  std::string datacenter;
  bool stale = false;
  TlsOptions tls{};
  std::string tls_server_name;
};

/// Decodes an answer of any length: AgentClient has already refused those that are too long.
template <class T>
Result<T> decode_answer(const std::string& body) {
  CONCLAVE_TRY_ASSIGN(const auto json, api::parse_json(body, {.bytes_max = body.size()}));
  T out{};
  CONCLAVE_TRY(api::read_json(json, out));
  return out;
}

/// The URL for a value of `-http-addr` or CONSUL_HTTP_ADDR: `host:port`, `:port` (this host), a URL
/// with http, https or tcp, or `unix:///path`; the scheme in any case; "" is 127.0.0.1:8500. With
/// `ssl` http becomes https. The token is sent to this address, so anything else is an error that
/// says what to write, even where an old resolver would accept it (`8501` as 0.0.33.53).
Result<std::string> agent_url(std::string_view address, bool ssl);

/// Flags take precedence over variables, and CONCLAVE_X over CONSUL_X. As in Consul,
/// CONSUL_HTTP_SSL also turns http:// into https://: once TLS was asked for, nothing is sent in the
/// clear.
Result<ClientOptions> read_client_options(const ParsedFlags& flags, const Terminal& terminal);

/// Sends requests to the agent.
class AgentClient {
 public:
  AgentClient(Terminal& terminal, ClientOptions options)
      : terminal_(terminal), options_(std::move(options)) {}

  /// The same agent, asked without a token: a login must not depend on an old one.
  AgentClient without_token() const {
    AgentClient client = *this;
    client.options_.token.clear();
    return client;
  }

  /// The same agent, asked with another token.
  AgentClient with_token(std::string token) const {
    AgentClient client = *this;
    client.options_.token = std::move(token);
    return client;
  }
  /// The same agent, asked about that datacenter.
  AgentClient in_datacenter(std::string datacenter) const {
    AgentClient client = *this;
    client.options_.datacenter = std::move(datacenter);
    return client;
  }

  /// Another agent at that host, asked in the same way.
  AgentClient at_host(std::string_view host) const;
  /// Where it is, without a password: "http://127.0.0.1:8500".
  std::string address() const;
  bool has_token() const { return !options_.token.empty(); }

  struct Query {
    std::string name;
    std::string value;
    bool bare = false;  ///< Without a value: `?recurse`.
  };

  /// `path` must be escaped. Adds dc, stale and the token.
  api::ClientRequest request(const std::string& method, const std::string& path,
                             std::vector<Query> query = {}, std::string body = {}) const;
  /// What request() made, with another timeout for instance.
  Result<api::ClientResponse> send(const api::ClientRequest& request) const {
    return terminal_.http(request);
  }
  /// A response with any status counts as success.
  Result<api::ClientResponse> call(const std::string& method, const std::string& path,
                                   std::vector<Query> query = {}, std::string body = {}) const;
  /// The same for bodies that are too large for memory. Source and sink are optional.
  struct Transfer {
    std::vector<Query> query = {};
    std::function<Result<std::string>()> source = {};
    std::uint64_t source_bytes = 0;
    std::function<Result<void>(std::string_view)> sink = {};
  };
  Result<api::ClientResponse> transfer(const std::string& method, const std::string& path,
                                       Transfer bodies) const;
  /// Like call(), but any status except 200 is an error: `Unexpected response code: 500 (text)`.
  Result<std::string> expect_ok(const std::string& method, const std::string& path,
                                std::vector<Query> query = {}, std::string body = {}) const;
  /// Sends a GET and decodes the answer.
  template <class T>
  Result<T> get(const std::string& path, std::vector<Query> query = {}) const {
    CONCLAVE_TRY_ASSIGN(const std::string body, expect_ok("GET", path, std::move(query)));
    return decode_answer<T>(body);
  }
  /// The name of the agent's node. Commands ask for it first, to find out whether an agent is
  /// there.
  Result<std::string> node_name() const;
  /// The same, or this host's name if the token may not read the agent.
  Result<std::string> node_name_if_allowed() const;

 private:
  Terminal& terminal_;
  ClientOptions options_;
};

/// The error for a response with an unexpected status.
Error unexpected_response(const api::ClientResponse& response);

/// Prints the sentence and returns exit_failed.
int complain(Terminal& terminal, std::string_view sentence);
/// The same for commands that begin with "Error!"; the sentence may have any characters.
int complain_of_error(Terminal& terminal, std::string_view sentence);

/// Percent-encodes everything except unreserved characters and, in paths, the slash.
std::string escape_path(std::string_view text);
std::string escape_query(std::string_view text);

/// Parses the flags of a client command and makes its client. If `exit_code` is set, help or an
/// error has been printed and the command must return that code. `usage` is the first part of the
/// help: the usage line, what the command does, examples.
struct ClientCommand {
  std::optional<int> exit_code;
  std::optional<ParsedFlags> flags;
  std::optional<AgentClient> client;
};
ClientCommand begin_client_command(Terminal& terminal, std::string_view usage,
                                   std::vector<FlagSpec> own, const Arguments& arguments);

}  // namespace conclave::cli
