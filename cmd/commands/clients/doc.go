// Package clients implements chronik-server client, which lists and closes the Kafka connections of all nodes
// through the admin API. This package is not part of the supported API.
package clients
