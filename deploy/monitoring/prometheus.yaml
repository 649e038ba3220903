# Prometheus for three nodes: put their addresses for HTTP under targets.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: skv    # SkvNodeDown looks for it
    static_configs:
      - targets: ["n1:8080", "n2:8080", "n3:8080"]
