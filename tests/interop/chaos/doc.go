// Package chaos runs programs with sarama, kafka-go, confluent-kafka for Python and the Java client under the
// command chaos. The correct ones must pass 20 seeds each, and each of eight mistakes must be found within 10
// seeds. Run it with "make chaos-programs", which installs the clients.
//
// Nothing imports this package, and it is not part of the supported API.
package chaos
