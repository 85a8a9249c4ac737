"""Tests the alerts in packaging/prometheus with promtool, on healthy and unhealthy metrics. Also
checks that every metric used by the alerts and by packaging/grafana exists."""

import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[3]
RULES = ROOT / "packaging" / "prometheus" / "alerts.yml"
DASHBOARDS = sorted((ROOT / "packaging" / "grafana").glob("*.json"))
MINUTES = 70

UNKNOWN = " ".join(["NaN"] * (MINUTES + 1))

# Metrics of three healthy servers. "0+5x70" means: increases by 5 per minute.
ORDINARY = {
    'consul_server_isLeader{instance="a"}': "1x70",
    'consul_server_isLeader{instance="b"}': "0x70",
    'consul_autopilot_failure_tolerance{instance="a"}': "1x70",
    'consul_autopilot_failure_tolerance{instance="b"}': UNKNOWN,
    'consul_autopilot_healthy{instance="a"}': "1x70",
    'consul_autopilot_healthy{instance="b"}': UNKNOWN,
    'consul_raft_peers{instance="a"}': "3x70",
    'consul_raft_state_leader{instance="a"}': "1x70",
    'consul_raft_commitTime{instance="a",quantile="0.99"}': "5x70",
    'conclave_replica_refused_growth{instance="a"}': "0x70",
    'conclave_disk_free_bytes{instance="a"}': "50000000000x70",
    'conclave_audit_failing{instance="a"}': "0x70",
    'conclave_checks_changes{instance="a",check="web"}': "0+0x70",
    'conclave_once_missed_periods{instance="a",name="backup"}': "0x70",
    'consul_agent_tls_cert_expiry{instance="a"}': "200000x70",
    'conclave_zookeeper_sessions{instance="a"}': "50x70",
    'conclave_zookeeper_sessions_expired{instance="a"}': "0x70",
    'conclave_zookeeper_importing{instance="a"}': "0x70",
    'conclave_backup_age_seconds{instance="a"}': "17000+60x70",
    'conclave_backup_interval_seconds{instance="a"}': "21600x70",
    'conclave_backup_lag_seconds{instance="a"}': "65x70",
    'conclave_backup_failing{instance="a"}': "0x70",
    'conclave_verification_age_seconds{instance="a"}': "85000+60x70",
    'conclave_verification_interval_seconds{instance="a"}': "86400x70",
    'conclave_verification_differing_servers{instance="a"}': "0x70",
    'conclave_verification_disagreement{instance="a"}': "0x70",
    'up{instance="a",job="conclave"}': "1x70",
}
# Per alert, the metric overrides that must make it fire.
BAD_DAYS = {
    "ConclaveNoLeader": {'consul_server_isLeader{instance="a"}': "0x70"},
    "ConclaveNextFailureStopsWrites": {
        'consul_autopilot_failure_tolerance{instance="a"}': "0x70"},
    "ConclaveWritesRefused": {'conclave_replica_refused_growth{instance="a"}': "0+3x70"},
    "ConclaveServerUnhealthy": {'consul_autopilot_healthy{instance="a"}': "0x70"},
    "ConclaveNodeDown": {'up{instance="a",job="conclave"}': "0x70"},
    "ConclaveDiskNearlyFull": {'conclave_disk_free_bytes{instance="a"}': "1000000000x70"},
    "ConclaveWritesSlow": {'consul_raft_commitTime{instance="a",quantile="0.99"}': "900x70"},
    "ConclaveLeaderUnstable": {'consul_raft_state_leader{instance="a"}': "1+1x70"},
    "ConclaveAuditLogFailing": {'conclave_audit_failing{instance="a"}': "1x70"},
    "ConclaveCheckFlaps": {'conclave_checks_changes{instance="a",check="web"}': "0+2x70"},
    "ConclaveOnceMissed": {'conclave_once_missed_periods{instance="a",name="backup"}': "1x70"},
    "ConclaveCertificateEnds": {'consul_agent_tls_cert_expiry{instance="a"}': "3000x70"},
    "ConclaveDatacenterDown": {
        'conclave_datacenter_down{instance="a",datacenter="dc2"}': "1x70"},
    "ConclaveMirrorBehind": {
        'conclave_mirror_age_seconds{instance="a",datacenter="dc2"}': "300x70"},
    "ConclaveACLReplicationFailing": {
        'conclave_acl_replication_failing{instance="a"}': "1x70"},
    "ConclaveZooKeeperSessionsExpiring": {
        'conclave_zookeeper_sessions_expired{instance="a"}': "0x65 40x4"},
    "ConclaveZooKeeperImportUnfinished": {'conclave_zookeeper_importing{instance="a"}': "1x70"},
    "ConclaveBackupOverdue": {'conclave_backup_age_seconds{instance="a"}': "40000+60x70"},
    "ConclaveBackupLagging": {'conclave_backup_lag_seconds{instance="a"}': "5x55 60+60x14"},
    "ConclaveBackupFailing": {'conclave_backup_failing{instance="a"}': "0x54" + " 0 1" * 8},
    "ConclaveReplicasDisagree": {'conclave_verification_disagreement{instance="a"}': "0x69 1"},
    "ConclaveReplicaDiffered": {
        'conclave_verification_differing_servers{instance="a"}': "0x30 1 0x38"},
    "ConclaveVerificationOverdue": {
        'conclave_verification_age_seconds{instance="a"}': "175000+60x70"},
}


def day(changes, firing):
    """Builds a promtool test case: input metrics, and the alerts expected to fire at the end."""
    metrics = {**ORDINARY, **changes}
    series = [{"series": name, "values": values} for name, values in metrics.items()]
    samples = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in firing]
    return {"interval": "1m", "input_series": series, "promql_expr_test": [
        {"expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
         "eval_time": f"{MINUTES}m", "exp_samples": samples}]}


def promtool(tests):
    """Runs promtool and returns its complaints."""
    if shutil.which("promtool") is None:
        raise unittest.SkipTest("promtool is missing (scripts/deps test installs prometheus)")
    with tempfile.NamedTemporaryFile("w", suffix=".yml") as file:
        yaml.safe_dump({"rule_files": [str(RULES)], "tests": tests}, file)
        file.flush()
        ran = subprocess.run(["promtool", "test", "rules", file.name], capture_output=True,
                             text=True, check=False)
    return ran.stdout + ran.stderr if ran.returncode else ""


def metrics_of(text):
    return set(re.findall(r"\b(?:consul|conclave)_\w+", text))


class Alerts(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.rules = yaml.safe_load(RULES.read_text())["groups"][0]["rules"]

    def test_each_alert_fires_on_its_fault_and_none_when_healthy(self):
        self.assertEqual(sorted(rule["alert"] for rule in self.rules), sorted(BAD_DAYS))
        tests = [day({}, []), *(day(changes, [name]) for name, changes in BAD_DAYS.items())]
        self.assertEqual(promtool(tests), "")

    def test_ordinary_zookeeper_events_fire_nothing(self):
        expired = 'conclave_zookeeper_sessions_expired{instance="a"}'
        few_of_few = {expired: "0x65 8x4"}
        few_of_many = {expired: "0x65 40x4", 'conclave_zookeeper_sessions{instance="a"}': "900x70"}
        short_import = {'conclave_zookeeper_importing{instance="a"}': "0x60 1x9"}
        tests = [day(changes, []) for changes in (few_of_few, few_of_many, short_import)]
        self.assertEqual(promtool(tests), "")

    def test_backups_and_verification_fire_nothing_while_off_or_after_a_short_failure(self):
        off = {name: "0x70" for name in ORDINARY if re.match("conclave_(backup|verif)", name)}
        on_request = {'conclave_verification_interval_seconds{instance="a"}': "0x70"}
        short_failure = {'conclave_backup_failing{instance="a"}': "0x65 1x4",
                         'conclave_backup_lag_seconds{instance="a"}': "5x65 60+60x4"}
        cut_off_follower = {
            f'conclave_{name}{{instance="b"}}': values for name, values in (
                ("backup_age_seconds", "900000x70"), ("backup_interval_seconds", "21600x70"),
                ("backup_lag_seconds", "900000x70"), ("verification_age_seconds", "900000x70"),
                ("verification_interval_seconds", "86400x70"))}
        tests = [day(changes, []) for changes in (off, on_request, short_failure, cut_off_follower)]
        self.assertEqual(promtool(tests), "")

    def test_each_alert_links_to_a_runbook(self):
        manual = (ROOT / "docs" / "operations.md").read_text()
        for rule in self.rules:
            self.assertIn(f"\n### {rule['alert']}\n", manual)
            anchor = "docs/operations.md#" + rule["alert"].lower()
            self.assertEqual(rule["annotations"]["runbook"], anchor)

    def test_all_metrics_exist(self):
        known = metrics_of((ROOT / "docs" / "metrics.md").read_text())
        for path in [RULES, *DASHBOARDS]:
            named = {name.removesuffix("_count") for name in metrics_of(path.read_text())}
            self.assertEqual(named - known, set(), path.name)

    def test_doctor_and_the_web_interface_have_the_same_thresholds(self):
        def number(path, before):
            return float(re.search(re.escape(before) + r"([\d.e]+)", (ROOT / path).read_text())[1])

        doctor = "cli/commands/diagnose/doctor_rules.cc"
        web = "web/src/pages/overview/alarms.ts"
        free = number(RULES, "conclave_disk_free_bytes < ")
        self.assertEqual(number(doctor, "free_bytes_min = "), free)
        self.assertEqual(number(web, "freeBytesMin = "), free)
        slow = number(RULES, 'consul_raft_commitTime{quantile="0.99"} > ')
        self.assertEqual(number(doctor, "slow_ms = "), slow)
        self.assertEqual(number(web, "slowMilliseconds = "), slow)
        hours = number("cli/commands/diagnose/doctor_certificates.cc",
                       "renewed_certificate_min = std::chrono::hours(")
        self.assertEqual(hours * 3600, number(RULES, "consul_agent_tls_cert_expiry < "))
        grace = number("cli/commands/diagnose/doctor_backups.cc", "grace = std::chrono::seconds(")
        self.assertEqual(grace, number(RULES, "conclave_verification_interval_seconds > 0) + "))

    def test_every_dashboard_panel_has_a_query(self):
        self.assertEqual([path.stem for path in DASHBOARDS], ["agents", "cluster", "locks"])
        for path in DASHBOARDS:
            for panel in json.loads(path.read_text())["panels"]:
                self.assertTrue(all(target["expr"] for target in panel["targets"]), panel["title"])


if __name__ == "__main__":
    unittest.main()
