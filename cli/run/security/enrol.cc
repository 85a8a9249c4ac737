#include "cli/run/security/enrol.h"

#include <fmt/format.h>

#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "agent/acl/own_tokens.h"
#include "agent/link/server_list.h"
#include "api/model/record.h"
#include "api/rpc/cluster_keyring.h"
#include "base/core/host_port.h"
#include "base/core/text.h"
#include "base/net/dial.h"
#include "base/net/repeats.h"
#include "base/net/tls/certificates.h"
#include "base/run/clock.h"
#include "base/run/file.h"
#include "base/run/sleep.h"
#include "cli/run/client_part.h"
#include "cli/run/data_dir.h"
#include "cli/run/host_interfaces.h"
#include "cli/run/security/node_security.h"
#include "daemon/security/certification.h"
#include "daemon/security/enrolment.h"
#include "daemon/security/join_token.h"

namespace conclave::cli {
namespace {

constexpr Nanos dial_timeout = std::chrono::seconds(10);
constexpr std::string_view end_of_certificate = "-----END CERTIFICATE-----\n";
constexpr std::size_t join_token_bytes_max = 256;
/// Longer than it takes until a silent node counts as failed.
constexpr Nanos former_self_wait_max = std::chrono::seconds(30);
constexpr Nanos retry_period = std::chrono::seconds(2);

/// With which join token this node has joined.
std::string join_token_path(const std::string& data_dir) {
  return SecurityFiles(data_dir).directory + "/joined-with";
}

/// Who wants a certificate, and from whom.
struct Enrollee {
  Identity identity;
  std::string name;
  bool server = false;
  std::string server_name;  ///< "server.dc1.consul": for whom a server's certificate is.
  std::shared_ptr<TlsKeyring> keyring;  ///< nullptr without `encrypt`.
  /// By which TLS judges servers, with `auto_encrypt`; nullptr: it lets anybody answer, and
  /// Question::authority decides.
  std::shared_ptr<NodeCertificates> certificates;
  daemon::CertificateNames more;
  std::string token;
};

/// The agent's own token, as it will have it when it runs.
Result<std::string> token_of(const AgentConfig& config, const std::string& data_dir) {
  agent::OwnTokens tokens(config.acl, own_tokens_path(data_dir));
  CONCLAVE_TRY(tokens.load());
  return tokens.secret_for(agent::TokenUse::agent);
}

Result<Enrollee> enrollee_of(const AgentConfig& config, const Identity& identity) {
  const auto keyring = api::ClusterKeyring::open(config.encrypt, keyring_path(config));
  Enrollee self{.identity = identity,
                .name = config.node_name,
                .server = config.server,
                .server_name = daemon::server_name(config.datacenter, domain_of(config)),
                .keyring = keyring && *keyring != nullptr ? (*keyring)->tls() : nullptr,
                .certificates = nullptr,
                .more = names_wished(config),
                .token = {}};
  if (!config.auto_encrypt.tls) return self;
  NodeTlsOptions options = config.rpc_tls;
  options.verify_incoming = false;
  options.tls.certificate_file.clear();
  options.tls.key_file.clear();
  CONCLAVE_TRY_ASSIGN(self.certificates, NodeCertificates::open(options));
  CONCLAVE_TRY_ASSIGN(self.token, token_of(config, identity.data_dir));
  return self;
}

struct Question {
  daemon::EnrolCall call;  ///< But for the proof.
  std::string key;         ///< Private.
  std::string ca;          ///< SHA-256 of who must have certified the server; see Enrollee.
};

/// One server's answer. Nothing is said to somebody else.
Task<Result<daemon::EnrolReply>> ask(Loop* loop, Enrollee self, Question question,
                                     std::string address) {
  const bool is_judged = self.certificates != nullptr;
  const auto examine = [question, name = self.server_name, address,
                        is_judged](const TlsStream& tls) -> Result<std::string> {
    if (!is_judged && !tls.is_certified_by(question.ca, name)) {
      return fail(
          ErrorCode::denied,
          fmt::format("who answers at {} is not {} of the cluster that the join token is for",
                      address, name));
    }
    daemon::EnrolCall call = question.call;
    call.proof = {sign(question.key, daemon::enrolment_binding(tls))};
    return api::encode_record(call);
  };
  const Result<Dialled> dialled = co_await dial(
      *loop, {.address = address,
              .hello = {.purpose = Purpose::enrol, .details = {}},
              .timeout = dial_timeout,
              .tls = {self.keyring,
                      is_judged ? self.certificates : NodeCertificates::of_unauthenticated()},
              .examine = examine});
  if (!dialled) co_return std::unexpected(dialled.error());
  dialled->stream->close();
  if (dialled->answer.refusal) {
    co_return fail(ErrorCode::denied, address + ": " + dialled->answer.refusal->sentence);
  }
  co_return api::decode_record<daemon::EnrolReply>(dialled->answer.details);
}

/// The first good answer is kept.
Task<Result<void>> enrol(Loop* loop, Enrollee self, Question question,
                         std::vector<std::string> servers) {
  Result<daemon::EnrolReply> reply = fail(ErrorCode::io, "no servers are known");
  for (std::string& address : servers) {
    auto answer = co_await ask(loop, self, question, std::move(address));
    // A refusal says more than a later server that is down.
    const bool was_refused = !reply && reply.error().code == ErrorCode::denied;
    if (answer || !was_refused || answer.error().code == ErrorCode::denied)
      reply = std::move(answer);
    if (reply) break;
  }
  if (!reply) co_return std::unexpected(reply.error());
  const std::size_t end = reply->certificate.find(end_of_certificate);
  if (end == std::string::npos) co_return refuse("the answer has no certificate");
  const std::string& data_dir = self.identity.data_dir;
  const NodeCredentials credentials{
      .certificate = reply->certificate,
      .key = question.key,
      .ca_bundle = reply->certificate.substr(end + end_of_certificate.size())};
  if (auto kept = store_node_credentials(data_dir, credentials); !kept) co_return kept;
  auto told = load_node_security(data_dir);
  if (!told) co_return std::unexpected(told.error());
  if (told->number >= reply->number) co_return Result<void>();
  co_return store_node_security(data_dir, {.number = reply->number,
                                           .step = reply->step,
                                           .revoked = std::move(told->revoked),
                                           .token = std::move(told->token)});
}

Result<Question> question_of(const Enrollee& self, std::string key, std::string ca) {
  CONCLAVE_TRY_ASSIGN(std::string public_key, public_key_of(key));
  return Question{.call = {.id = self.identity.node_id,
                           .name = self.name,
                           .address = self.identity.address,
                           .server = self.server,
                           .public_key = std::move(public_key),
                           .more = self.more,
                           .token = self.token},
                  .key = std::move(key),
                  .ca = std::move(ca)};
}

Task<void> enrol_into(Loop* loop, Enrollee self, Question question,
                      std::vector<std::string> servers, std::optional<Result<void>>* out) {
  const Nanos give_up = system_clock().boot_now() + former_self_wait_max;
  for (;;) {
    Result<void> done = co_await enrol(loop, self, question, servers);
    // Its former self may also have been the leader.
    const std::string why = done ? "" : done.error().message;
    const bool must_wait = why.ends_with(daemon::former_self_is_alive) ||
                           why.contains("rpc error calling") || why.contains("No cluster leader");
    *out = std::move(done);
    if (!must_wait || system_clock().boot_now() >= give_up) break;
    co_await sleep_for(*loop, retry_period);
  }
  loop->stop();
}

Task<void> enrol_at_last(Loop* loop, Enrollee self, Question question,
                         std::vector<std::string> servers,
                         std::function<void(const std::string&)> tell) {
  Repeats said;
  for (;;) {
    const auto done = co_await enrol(loop, self, question, servers);
    if (done) break;
    const std::string& why = done.error().message;
    if (said.is_new(why, system_clock().boot_now())) {
      tell("auto_encrypt: no certificate yet: " + why);
    }
    co_await sleep_for(*loop, retry_period);
  }
  loop->stop();
}

Task<Result<void>> renew(Loop* loop, Result<Enrollee> self, std::vector<std::string> servers) {
  if (!self) co_return std::unexpected(self.error());
  auto credentials = load_node_credentials(self->identity.data_dir);
  auto question = credentials
                      ? question_of(*self, credentials->key, fingerprint_of(credentials->ca_bundle))
                      : Result<Question>(std::unexpected(credentials.error()));
  if (!question) co_return std::unexpected(question.error());
  question->call.certificate = credentials->certificate.substr(
      0, credentials->certificate.find(end_of_certificate) + end_of_certificate.size());
  co_return co_await enrol(loop, std::move(*self), std::move(*question), std::move(servers));
}

/// The join lists, and whom this agent has known before.
Result<std::vector<std::string>> servers_to_ask(const AgentConfig& config,
                                                const std::string& data_dir) {
  agent::ServerList known(known_servers_path(data_dir));
  CONCLAVE_TRY(known.load());
  std::vector<std::string> servers = known.addresses();
  for (const TextList* list : {&config.start_join, &config.retry_join}) {
    for (const std::string& text : *list) {
      CONCLAVE_TRY_ASSIGN(std::string server, join_address(text, config.ports.serf_lan));
      servers.push_back(std::move(server));
    }
  }
  if (servers.empty()) return refuse("auto_encrypt.tls needs servers to ask: set retry_join");
  return servers;
}

/// One that was renamed needs another.
bool has_certificate(const std::string& data_dir, const std::string& name) {
  const auto credentials = load_node_credentials(data_dir);
  const auto facts = read_certificate(credentials ? credentials->certificate : "");
  return facts && facts->node && equal_ignoring_case(facts->node->name, name);
}

}  // namespace

Result<TextList> join_by_token(const AgentConfig& config) {
  if (config.join_token.empty()) return TextList{};
  if (config.data_dir.empty()) return refuse("-join-token needs -data-dir");
  CONCLAVE_TRY_ASSIGN(const daemon::JoinToken token, daemon::decode_join_token(config.join_token));
  CONCLAVE_TRY_ASSIGN(const std::string address, advertised_address(config));
  CONCLAVE_TRY_ASSIGN(const DataDir data_dir, DataDir::open(config.data_dir, config.node_id));
  const std::string path = join_token_path(data_dir.path());
  if (path_exists(path)) {
    CONCLAVE_TRY_ASSIGN(const std::string used, read_file(path, join_token_bytes_max));
    if (used == token.id) return token.servers;
  }
  CONCLAVE_TRY_ASSIGN(const Enrollee self,
                      enrollee_of(config, {data_dir.node_id(), address, data_dir.path()}));
  CONCLAVE_TRY_ASSIGN(std::string key, make_key());
  CONCLAVE_TRY_ASSIGN(Question question, question_of(self, std::move(key), token.ca.data));
  question.call.pass = token.id;
  question.call.secret = token.secret;
  Loop loop("enrolment");
  std::optional<Result<void>> done;
  loop.spawn("enrolment", enrol_into(&loop, self, std::move(question), token.servers, &done));
  loop.run();
  if (!*done) return fail("cannot join with the join token", done->error());
  CONCLAVE_TRY(write_file_atomically(path, token.id));
  return token.servers;
}

Task<Result<void>> renew_ended(Loop& loop, const AgentConfig& config, const Identity& identity,
                               std::vector<std::string> servers) {
  return renew(&loop, enrollee_of(config, identity), std::move(servers));
}

Result<bool> get_first_certificate(const AgentConfig& config,
                                   const std::function<void(const std::string&)>& tell) {
  if (!config.auto_encrypt.tls || !config.rpc_tls.tls.certificate_file.empty()) return false;
  if (!config.rpc_tls.verify_outgoing) {
    return refuse(
        "auto_encrypt.tls needs tls.internal_rpc.ca_file: this agent has to know whom it asks for "
        "its certificate");
  }
  CONCLAVE_TRY_ASSIGN(const std::string address, advertised_address(config));
  CONCLAVE_TRY_ASSIGN(const DataDir data_dir, DataDir::open(config.data_dir, config.node_id));
  CONCLAVE_TRY_ASSIGN(std::vector<std::string> servers, servers_to_ask(config, data_dir.path()));
  CONCLAVE_TRY_ASSIGN(const Enrollee self,
                      enrollee_of(config, {data_dir.node_id(), address, data_dir.path()}));
  CONCLAVE_TRY_ASSIGN(std::string key, make_key());
  CONCLAVE_TRY_ASSIGN(Question question, question_of(self, std::move(key), ""));
  Loop loop("enrolment");
  loop.spawn("enrolment",
             enrol_at_last(&loop, self, std::move(question), std::move(servers), tell));
  loop.run();
  return true;
}

void use_own_certificate(AgentConfig& config, const std::string& data_dir) {
  if (data_dir.empty()) return;
  for (const std::string& name : config.auto_encrypt.names) {
    if (daemon::may_ask_for(name, domain_of(config))) continue;
    config.warnings.push_back(fmt::format(
        "auto_encrypt.dns_san: the certificate is not for \"{}\": it may be for any DNS name that "
        "is not below {}",
        name, domain_of(config)));
  }
  const SecurityFiles files(data_dir);
  // Whoever has a certificate of his own meets nodes that have the cluster's.
  config.rpc_tls.tls.also_ca_file = files.ca_bundle;
  if (!config.auto_encrypt.tls || !has_certificate(data_dir, config.node_name)) return;
  for (TlsOptions* tls : {&config.rpc_tls.tls, &config.https_tls}) {
    if (!tls->certificate_file.empty() || !tls->key_file.empty()) continue;
    tls->certificate_file = files.certificate;
    tls->key_file = files.key;
  }
}

}  // namespace conclave::cli
