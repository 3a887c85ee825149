// Package embedding tests the client actors of actors/broker as an application uses them: each node runs in
// its own protoactor system, on an in-memory network and disk, in virtual time.
//
// The flags -seed and -seeds select the faults of TestChaos; the order of goroutines is not seeded.
// TestRemotePipeline uses a real Apache Kafka if CHRONIK_KAFKA_ADDRESS has its address.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package embedding
