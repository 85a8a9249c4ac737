#include "cli/agent/config/key_tables.h"

/// Services, checks and watches: one entry per key, in the order of the paths.

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr std::string_view no_cache = "the agent has no cache";
constexpr std::string_view no_measuring = "round-trip times are not measured";
constexpr std::string_view no_ui = "the web interface does not support it";

constexpr KeyEntry agent_entries[] = {
    {"ae_interval", duration, later, "\"1m\"",
     "interval of full synchronisation with the catalog; for tests", fixed_timing},
    {"cache.entry_fetch_max_burst", integer, later, "2", "burst limit of the agent's cache",
     no_cache},
    {"cache.entry_fetch_rate", any, later, "", "rate limit of the agent's cache", no_cache},
    {"check", definitions, implemented, "", "a check definition, see below"},
    {"check_deregister_interval_min", duration, later, "\"1m\"",
     "lower bound for deregister_critical_service_after; for tests", fixed_timing},
    {"check_output_max_size", integer, implemented, "4096",
     "maximum size of stored check output, in bytes"},
    {"check_reap_interval", duration, later, "\"30s\"",
     "how often to look for critical services to deregister; for tests", fixed_timing},
    {"check_redirects_same_host", boolean, implemented, "false",
     "Conclave only: HTTP checks do not follow redirects to other hosts"},
    {"check_update_interval", duration, implemented, "\"5m\"",
     "average delay before a check's new output is synced if its status is unchanged"},
    {"checks", definitions, implemented, "", "checks, see below"},
    {"config_entries", any, later, "", "initial configuration entries", no_mesh},
    {"disable_anonymous_signature", boolean, moot, "false", "no usage data is ever sent"},
    {"disable_coordinates", boolean, implemented, "false",
     "disable network coordinates; coordinate requests return 401"},
    {"disable_kv_key_validation", boolean, moot, "true", "keys may contain any characters"},
    {"disable_remote_exec", boolean, moot, "true", "there is no remote execution"},
    {"disable_update_check", boolean, moot, "false", "Conclave never checks for new versions"},
    {"discard_check_output", boolean, implemented, "false", "do not store check output"},
    {"enable_agent_tls_for_checks", boolean, implemented, "false",
     "checks use the CAs and the certificate of tls.internal_rpc"},
    {"enable_debug", boolean, implemented, "false", "serve /debug/pprof/*"},
    {"enable_local_script_checks", boolean, implemented, "false",
     "allow script checks that are defined in configuration files"},
    {"enable_script_checks", boolean, implemented, "false",
     "allow all script checks, including those registered over HTTP"},
    {"enable_syslog", boolean, implemented, "false", "also log to syslog"},
    {"log_file", text, implemented, "",
     "also log to this file, or to consul.log in this directory"},
    {"log_json", boolean, implemented, "false", "log in JSON, one object per line"},
    {"log_level", text, implemented, "\"info\"", "trace, debug, info, warn or error"},
    {"log_rotate_bytes", integer, implemented, "0",
     "size at which the log file is rotated; 0 for any size"},
    {"log_rotate_duration", duration, implemented, "\"24h\"",
     "age at which the log file is rotated"},
    {"log_rotate_max_files", integer, implemented, "0",
     "number of rotated log files to keep; 0 for all, -1 for none"},
    {"service", definitions, implemented, "", "a service definition, see below"},
    {"services", definitions, implemented, "", "services, see below"},
    {"sync_coordinate_interval_min", duration, later, "\"15s\"",
     "minimum interval between updates of coordinates", no_measuring},
    {"sync_coordinate_rate_target", any, later, "64",
     "rate of coordinate updates in the whole cluster", no_measuring},
    {"syslog_facility", text, implemented, "\"LOCAL0\"", "syslog facility"},
    {"ui", boolean, implemented, "false", "deprecated alias of ui_config.enabled"},
    {"ui_config.content_path", text, implemented, "\"/ui/\"", "path of the web interface"},
    {"ui_config.dashboard_url_templates", any, later, "", "links to dashboards", no_ui},
    {"ui_config.dir", text, later, "", "directory with another user interface",
     "the web interface is built in"},
    {"ui_config.enabled", boolean, implemented, "false",
     "serve the web interface; on by default with -dev"},
    {"ui_config.metrics_provider", text, later, "", "source of metrics for the user interface",
     no_ui},
    {"ui_config.metrics_provider_files", text_list, later, "", "scripts for the metrics provider",
     no_ui},
    {"ui_config.metrics_provider_options_json", text, later, "", "options for the metrics provider",
     no_ui},
    {"ui_config.metrics_proxy", any, later, "", "proxy for the metrics provider", no_ui},
    {"ui_content_path", text, implemented, "\"/ui/\"",
     "deprecated alias of ui_config.content_path"},
    {"ui_dir", text, later, "", "deprecated alias of ui_config.dir",
     "the web interface is built in"},
    {"watches", definitions, implemented, "",
     "commands to run when watched data changes, see below"},
};

}  // namespace

std::span<const KeyEntry> agent_keys() { return agent_entries; }

}  // namespace conclave::cli
