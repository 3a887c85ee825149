# Scrapes the three nodes of a cluster that runs on this machine: put the addresses of your own in their place
# (bind.metrics of each node; port 10000 + node id by default), and the name of your cluster.
#
# For a secured cluster, create a user. The folder cluster is that of chronik-server init:
#
#     (umask 077; openssl rand -hex 16 > chronik.password)
#     chronik-server user set prometheus --new-password-file chronik.password -F cluster/admin.properties
#     chronik-server acl allow prometheus describe cluster -F cluster/admin.properties
#     cp cluster/certs/ca.pem .
#
# Put chronik.password and ca.pem beside this file, and let the account of Prometheus read them. Then remove the # before
# scheme, tls_config and basic_auth in both jobs, and write the targets with the hosts that their certificates name,
# such as node-1.example:10001.
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml
  # - alloy.yml  # names that dashboards of Grafana Cloud ask for

scrape_configs:
  # The nodes: disks, links, requests, and what goes in and out of topics.
  - job_name: chronik
    # scheme: https
    # tls_config: {ca_file: ca.pem}
    # basic_auth: {username: prometheus, password_file: chronik.password}
    static_configs:
      - targets: ["127.0.0.1:10001", "127.0.0.1:10002", "127.0.0.1:10003"]

  # Topics and consumer groups, as kafka_exporter shows them. Every node tells a part, and no two tell the same,
  # so all can have one instance. Dashboards that look at a single exporter see the whole cluster then, and the
  # series of a partition goes on when another node leads it.
  - job_name: chronik-kafka
    metrics_path: /metrics/kafka
    # scheme: https
    # tls_config: {ca_file: ca.pem}
    # basic_auth: {username: prometheus, password_file: chronik.password}
    static_configs:
      - targets: ["127.0.0.1:10001", "127.0.0.1:10002", "127.0.0.1:10003"]
    metric_relabel_configs:
      - target_label: instance
        replacement: my-cluster
