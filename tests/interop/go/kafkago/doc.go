// Package kafkago drives github.com/segmentio/kafka-go, which uses old request versions.
//
// This package is not part of the supported API.
package kafkago
