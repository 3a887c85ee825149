// Package sarama drives github.com/IBM/sarama, with its idempotent producer.
//
// This package is not part of the supported API.
package sarama
