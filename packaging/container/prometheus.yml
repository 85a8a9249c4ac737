# For compose.yaml.
global:
  scrape_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: conclave
    static_configs:
      - targets: ["server-1:8500", "server-2:8500", "server-3:8500", "agent:8500"]
