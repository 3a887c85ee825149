//go:build linux

// Command peers is the benchmark harness. It starts Chronik, Apache Kafka, NATS JetStream and the floor on
// loopback with empty data, and runs each scenario on one system after the other for several rounds. It
// prints all figures, the goals, and the same as JSON.
//
//	go run ./tests/bench/peers -scenarios list
//	go run ./tests/bench/peers -scenarios produce-1k,serial -rounds 3 -for 10s
//	go run ./tests/bench/peers -bundle DIR     gathers what a machine without Go and Maven needs for it
//	go run ./tests/bench/peers -short          one node beside the floor program, for make verify
//
// tests/bench/README.md has the method.
//
// Only -short fails because of a figure. A missed goal does not change the exit status.
//
// This package is not part of the supported API.
package main
