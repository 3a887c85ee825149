// Package monitoring checks what a cluster shows to Prometheus: each series comes from one node, and a node
// that hangs holds up no scrape. Every query finds something, be it of the dashboard and the alerts in
// packaging/monitoring or of the dashboards that others have made for kafka_exporter.
//
// The queries need a real Prometheus: packaging/monitoring/check.sh gets one and names it in PROMETHEUS.
// Without it that test is skipped. The other tests run their clusters in virtual time. Nothing imports the
// package.
package monitoring
