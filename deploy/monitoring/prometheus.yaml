# Prometheus settings for three nodes. List the nodes' HTTP addresses under targets.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: skv    # The alert SkvNodeDown depends on this name.
    static_configs:
      - targets: ["n1:8080", "n2:8080", "n3:8080"]
