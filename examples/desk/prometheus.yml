# Scrapes the nodes of desk.toml: prometheus --config.file=prometheus.yml
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - ../../monitoring/alerts.yml

scrape_configs:
  - job_name: bowline
    static_configs:
      - targets:
          - 127.0.0.1:9701  # feed
          - 127.0.0.1:9702  # strategy-1
          - 127.0.0.1:9703  # strategy-2
          - 127.0.0.1:9704  # gateway
          - 127.0.0.1:9705  # recorder
    # These two peers come and go, which is no reason for an alert.
    metric_relabel_configs:
      - {source_labels: [peer], regex: ops|intern, action: drop}

  # These nodes run only now and then. The alert for a node that is down covers only jobs with "bowline" in their name.
  - job_name: occasional-nodes
    static_configs:
      - targets:
          - 127.0.0.1:9706  # ops
          - 127.0.0.1:9707  # intern
