// Package imports tests the import command against a real Apache Kafka. It starts an import, kills it midway,
// resumes it, and compares what consumers read from both clusters. It also runs broker.Workers there.
//
// Kafka needs Java and Maven, so the test runs only when CHRONIK_IMPORT_MIB sets the amount to copy:
//
//	CHRONIK_IMPORT_MIB=20 go test -timeout 1h ./tests/interop/imports        what make imports runs
//	CHRONIK_IMPORT_MIB=1024 go test -timeout 1h -v ./tests/interop/imports   the full size, with figures
//
// This package is not part of the supported API.
package imports
