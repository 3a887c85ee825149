// Package properties reads the properties files of Kafka's brokers and clients, and turns those of a client,
// in Java's or librdkafka's spelling, into TLS and SASL settings. Its errors name properties and files, and
// never repeat a secret.
//
// Only packages under cmd import it. This package is not part of the supported API.
package properties
