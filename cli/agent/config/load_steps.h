#pragma once

/// Configuration loading steps that are implemented in their own source files.

#include "base/core/result.h"
#include "cli/agent/config/agent_config.h"
#include "cli/agent/config/settings.h"
#include "cli/agent/sockaddr/interfaces.h"

namespace conclave::cli {

/// Sets and checks `config.dns`. `config.datacenter` must be set.
Result<void> fill_dns(const Settings& settings, const sockaddr::Interfaces& interfaces,
                      AgentConfig& config);

/// Sets `config.https_tls`, `config.rpc_tls` and `config.auto_encrypt` from `tls`, the older keys
/// and `auto_encrypt`. Files are not read. `config.datacenter` and `config.dns` must be set.
Result<void> fill_tls(const Settings& settings, AgentConfig& config);

/// Sets and checks `config.acl`, from the keys acl.* or their older names. `config.datacenter` must
/// be set. Errors never contain a token.
Result<void> fill_acl(const Settings& settings, AgentConfig& config);

/// Sets `config.ui` and `config.ui_path` from `ui_config` or its older names.
Result<void> fill_ui(const Settings& settings, AgentConfig& config);

/// Sets `config.audit` from the key `audit`. `config.data_dir` must be set. Errors never contain
/// the credentials of an HTTP sink.
Result<void> fill_audit(const Settings& settings, AgentConfig& config);

/// Sets `config.wan` and `config.read_replica`. Release 0.2.0 ignored these keys, so a value that
/// cannot be used is a warning. Requires the ports and the bootstrap settings.
void fill_wan(Settings& settings, const sockaddr::Interfaces& interfaces, AgentConfig& config);

/// Sets the copies of the log, the sinks of metrics and `config.leave_drain_time`. Release 0.2.0
/// ignored these keys, so a value that cannot be used is a warning, and the agent still starts.
void fill_process(Settings& settings, AgentConfig& config);

/// Moves the entries of `config.retry_join` that are not addresses to `config.join_sources`. A
/// provider that Conclave lacks is a warning, unless the node then has no way to join.
Result<void> fill_join_sources(Settings& settings, AgentConfig& config);

/// Sets `config.request_limits` from the key `limits.request_limits`.
Result<void> fill_request_limits(const Settings& settings, AgentConfig& config);

/// Sets `config.key_quotas` from the keys `storage.key_quotas` and `storage.token_quotas`.
Result<void> fill_key_quotas(const Settings& settings, AgentConfig& config);

/// Sets and checks `config.backup`; reads the public key. Errors never contain a secret.
Result<void> fill_backup(const Settings& settings, AgentConfig& config);

/// Checks `config.etcd`, and derives what its clients are trusted with. The rest of `config` must
/// be set.
Result<void> settle_etcd(const Settings& settings, AgentConfig& config);
/// Likewise for `config.zookeeper`, its ports and their TLS.
Result<void> settle_zookeeper(const Settings& settings, AgentConfig& config);

/// Returns the settings that should match on all servers, as text by key. Omits secrets, settings
/// without effect, and per-node settings such as names and addresses.
TextMap shared_settings(const Settings& settings);

/// Prepares http_config.response_headers. Trims the values, because heredocs end with a newline.
/// Rejects invalid headers (RFC 9110 section 5), and length or encoding headers, which would make
/// responses unreadable. Drops headers that every response sets itself, with a warning.
Result<void> settle_response_headers(Settings& settings, TextMap& headers);

/// Checks the values before anything is opened. Each error is one sentence; `settings` tells where
/// the value was set.
Result<void> check_config(const AgentConfig& config, const Settings& settings);

bool is_ip_address(const std::string& text);

}  // namespace conclave::cli
