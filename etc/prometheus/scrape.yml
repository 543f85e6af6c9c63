# SPDX-License-Identifier: GPL-2.0-or-later
# Add these entries to the sections of the same name in prometheus.yml; Prometheus refuses a repeated section.
# Scrape each node at its own address, never at the VIP, because the Backups' metrics are needed too.
# Give each cluster its own entry in static_configs, with its own "cluster" label; alerts.yml groups by
# that label.
rule_files:
  - alerts.yml
scrape_configs:
  - job_name: regha
    scrape_interval: 5s
    scrape_timeout: 3s
    static_configs:
      - labels: {cluster: registry}
        targets:
          - 10.0.0.11:9651
          - 10.0.0.12:9651
          - 10.0.0.13:9651
          - 10.0.0.14:9651
