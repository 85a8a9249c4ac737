#include "cli/agent/config/key_tables.h"

/// Metrics: one entry per key, in the order of the paths.

namespace conclave::cli {
namespace {

using enum KeyClass;
using enum KeyType;

constexpr std::string_view scrape_metrics = "read metrics from /v1/agent/metrics instead";
constexpr std::string_view no_host_metrics = "use another exporter for host metrics";
constexpr std::string_view all_metrics = "all metrics are always shown";
constexpr std::string_view consul_prefix = "metric names always begin with `consul`";

constexpr KeyEntry telemetry_entries[] = {
    {"telemetry.certificate", any, later, "", "metrics about certificates", all_metrics},
    {"telemetry.circonus_api_app", any, later, "", "sends metrics to Circonus", scrape_metrics},
    {"telemetry.circonus_api_token", any, later, "", "sends metrics to Circonus", scrape_metrics},
    {"telemetry.circonus_api_url", any, later, "", "sends metrics to Circonus", scrape_metrics},
    {"telemetry.circonus_broker_id", any, later, "", "sends metrics to Circonus", scrape_metrics},
    {"telemetry.circonus_broker_select_tag", any, later, "", "sends metrics to Circonus",
     scrape_metrics},
    {"telemetry.circonus_check_display_name", any, later, "", "sends metrics to Circonus",
     scrape_metrics},
    {"telemetry.circonus_check_force_metric_activation", any, later, "",
     "sends metrics to Circonus", scrape_metrics},
    {"telemetry.circonus_check_id", any, later, "", "sends metrics to Circonus", scrape_metrics},
    {"telemetry.circonus_check_instance_id", any, later, "", "sends metrics to Circonus",
     scrape_metrics},
    {"telemetry.circonus_check_search_tag", any, later, "", "sends metrics to Circonus",
     scrape_metrics},
    {"telemetry.circonus_check_tags", any, later, "", "sends metrics to Circonus", scrape_metrics},
    {"telemetry.circonus_submission_interval", any, later, "", "sends metrics to Circonus",
     scrape_metrics},
    {"telemetry.circonus_submission_url", any, later, "", "sends metrics to Circonus",
     scrape_metrics},
    {"telemetry.disable_compat_1.9", boolean, moot, "true",
     "deprecated metric names are never emitted"},
    {"telemetry.disable_hostname", boolean, implemented, "false",
     "do not include the host name in gauge names"},
    {"telemetry.disable_per_tenancy_usage_metrics", boolean, later, "false",
     "omit tenancy labels from usage metrics", enterprise},
    {"telemetry.dogstatsd_addr", text, implemented, "",
     "sends metrics to DogStatsD at host:port or unix:///path"},
    {"telemetry.dogstatsd_tags", text_list, implemented, "", "tags for DogStatsD, as name:value"},
    {"telemetry.enable_host_metrics", boolean, later, "false", "collect host metrics",
     no_host_metrics},
    {"telemetry.filter_default", boolean, later, "true", "show metrics that match no filter",
     all_metrics},
    {"telemetry.metrics_prefix", text, later, "\"consul\"", "prefix for metric names",
     consul_prefix},
    {"telemetry.prefix_filter", text_list, later, "", "metrics to show (+) or hide (-)",
     all_metrics},
    {"telemetry.prometheus_retention_time", duration, implemented, "\"0s\"",
     "a value above 0 enables the Prometheus format"},
    {"telemetry.retry_failed_connection", boolean, moot, "true",
     "an unreachable metrics sink is always tried again"},
    {"telemetry.statsd_address", text, implemented, "", "sends metrics to statsd at host:port"},
    {"telemetry.statsite_address", text, later, "", "sends metrics to statsite",
     "use telemetry.statsd_address, which statsite accepts too"},
    {"telemetry.statsite_prefix", text, later, "", "prefix for metric names in statsite",
     scrape_metrics},
};

}  // namespace

std::span<const KeyEntry> telemetry_keys() { return telemetry_entries; }

}  // namespace conclave::cli
