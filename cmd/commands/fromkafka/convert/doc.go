// Package convert turns the properties of a Kafka broker into the settings of a node. File converts a
// server.properties to TOML, and leaves tasks to the operator. Environment converts the variables of Kafka's
// container images for a node that is about to start, so a task is a refusal there. A listener never loses
// TLS or SASL, and no message contains a secret.
//
// Only packages under cmd import it. This package is not part of the supported API.
package convert
