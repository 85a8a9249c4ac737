# For compose.yaml.
global:
  scrape_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: conclave
    http_sd_configs:
      - url: http://agent:8500/v1/prometheus/targets?members&stale
        refresh_interval: 15s
