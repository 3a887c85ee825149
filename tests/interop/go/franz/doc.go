// Package franz drives github.com/twmb/franz-go, with its idempotent producer.
//
// This package is not part of the supported API.
package franz
