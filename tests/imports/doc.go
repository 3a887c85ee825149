// Package imports moves topics from a real Apache Kafka to a node, with the command that people use, kills it
// in the middle, goes on, and compares what consumers of both clusters see.
//
// Kafka takes Java and Maven, so the test runs only when CHRONIK_IMPORT_MIB says how much to copy:
//
//	CHRONIK_IMPORT_MIB=20 go test -count=1 ./tests/imports        what make imports runs
//	CHRONIK_IMPORT_MIB=1024 go test -count=1 -v ./tests/imports   the full size, with figures
//
// Maven keeps Kafka in its local repository, ~/.m2. The class path is kept in chronik/ in the user's cache
// directory, so Maven runs only when the version changes or a file is gone.
package imports
