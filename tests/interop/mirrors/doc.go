// Package mirrors tests a standby whose source is a real Apache Kafka. Both sides are killed, the standby is
// promoted, and clients in Java, librdkafka and franz-go run through all of it. TestThereAndBack moves the
// same clients between two Chronik clusters, and prints how long neither takes writes.
//
// It needs Java, Maven and Python, so it runs only when CHRONIK_PYTHON names an interpreter that has
// confluent-kafka. run.sh installs one, and is what make mirrors runs:
//
//	tests/interop/mirrors/run.sh -run Oldest
//
// # The clients
//
// Each client is one process with the arguments BOOTSTRAP NAME RATE TOPIC... It writes RATE numbered records
// a second to the topic NAME with an idempotent producer until its standard input ends. It reads all TOPICs
// with read_committed in the groups NAME-classic and NAME-consumer, one for each group protocol. The
// consumers may not reset their offsets, so that a lost position is an error. All other settings are the
// defaults, unless a comment says why not. A client prints these lines:
//
//	acked producer TOPIC PARTITION OFFSET VALUE
//	read GROUP TOPIC PARTITION OFFSET VALUE
//	flushed        all records are acknowledged, after the end of the input
//	failed TEXT    an error that would stop an application, or lose it a record
//
// This package is not part of the supported API.
package mirrors
