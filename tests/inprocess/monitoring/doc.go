// Package monitoring checks the metrics that a cluster exposes to Prometheus. Each series must come from one
// node, and a hung node must not delay a scrape. Every query must return data: those of the dashboard and
// alerts in packaging/monitoring, and those of third-party dashboards for kafka_exporter.
//
// The queries need a real Prometheus: packaging/monitoring/check.sh gets one and names it in PROMETHEUS.
// Without it that test is skipped. The other tests run their clusters in virtual time. Nothing imports the
// package.
//
// This package is not part of the supported API.
package monitoring
