// Package connection implements kafkaclient.Transport over net.Conn: it dials brokers on demand, negotiates
// API versions, authenticates with SASL, and pipelines requests.
//
// Each connection has a goroutine that writes and one that reads. An I/O error or timeout closes it
// and fails all its requests, and the next request dials again. The package retries nothing, and its callers
// bound the number of requests. An actor of actors/broker owns each Pool, and closes it when it stops.
//
// This package is not part of the supported API.
package connection
