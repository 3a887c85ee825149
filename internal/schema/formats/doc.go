// Package formats parses a schema of any supported type within limits, and formats schemas and their
// differences for people.
//
// The package imports nothing of the broker. This package is not part of the supported API.
package formats
