// Package load produces records to a cluster and checks that every acknowledged record is stored exactly once
// and in order. A Load is a set of idempotent producers that send at a fixed rate (an open loop), so a stall
// shows in the latency of every record that it delays. Librdkafka runs an independent client as a subprocess.
// Pace throttles the clients that a test implements itself.
//
// Only tests below tests/ import it. This package is not part of the supported API.
package load
