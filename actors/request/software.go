package request

import "strings"

// UsesLibrdkafka reports whether a client is built on librdkafka. Bindings replace the software name of the
// library (KIP-511), but most keep "rdkafka" in the name, the version or the default client id.
func (c Client) UsesLibrdkafka() bool {
	const library = "rdkafka"
	return strings.Contains(c.Software, library) || strings.HasPrefix(c.Software, "confluent-kafka-") ||
		strings.Contains(c.SoftwareVersion, library) || c.ID == library
}
