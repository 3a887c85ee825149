// Package fromkafka implements chronik-server config from-kafka, which converts the server.properties of a
// Kafka broker. Each property is converted, becomes a task for the operator, or is listed as having no
// counterpart. A listener never loses TLS or SASL, and no secret is printed.
//
// Only cmd/chronik-server imports the package. This package is not part of the supported API.
package fromkafka
