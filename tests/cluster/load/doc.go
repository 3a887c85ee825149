// Package load writes to a cluster and checks that every acknowledged record is there, once and in order. A
// Load is a set of idempotent producers that send at a fixed rate whatever happens, so that a stall shows in
// every record that it delays. Librdkafka drives a second, independent client through its own program.
// Pace slows down the clients that a test writes itself.
//
// Only tests below tests/ import it.
package load
