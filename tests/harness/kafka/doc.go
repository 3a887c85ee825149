// Package kafka runs one node of Apache Kafka for a test, on loopback. It needs Java and Maven.
//
// Maven keeps Kafka in its local repository, ~/.m2. The class path is kept in chronik/ in the user's cache
// directory, so Maven runs only when the version changes or a file is gone.
//
// Only tests two levels below tests/ import it. This package is not part of the supported API.
package kafka
