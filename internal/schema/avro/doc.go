// Package avro implements schema.Schema for Apache Avro. docs/reference/schema-avro.md describes the
// compatibility rules, the stored text and the JSON form of records.
//
// Parse reads a schema and its dependencies into one graph of nodes, and github.com/twmb/avro validates
// the names, fields, symbols and unions. The package has its own graph because the library's tree lacks the
// order of properties, which the canonical text keeps. The codec works on that graph, so that it can
// validate a payload without building its values, and bound the work by the payload's size.
//
// The package imports nothing of the broker. This package is not part of the supported API.
package avro
