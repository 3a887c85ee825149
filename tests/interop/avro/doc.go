// Package avro tests internal/schema/avro with generated pairs of schemas and generated payloads.
//
// One test needs only Go: where a pair is compatible, github.com/twmb/avro must read the writer's payloads
// with the reader's schema. The other compares the verdicts and the canonical texts of 10,000 pairs with
// those of Apache Avro for Java. It needs Java and Maven, and runs only if CHRONIK_AVRO_JAVA is set:
//
//	CHRONIK_AVRO_JAVA=1 go test -v ./tests/interop/avro [-seed N]
//
// This package is not part of the supported API.
package avro
