// Package schema defines what Avro, Protobuf and JSON Schema have in common: the interface of a parsed
// schema, the compatibility levels, the limits on a schema, and the header by which a record names its
// schema.
//
//   - avro, protobuf, jsonschema: the parser, the compatibility rules and the codec of each format
//   - formats: selects the parser for a type, and applies the limits
//   - serde: converts records to JSON and back, with the schemas of a registry
//
// Parsers never read a file or a URL. A reference is resolved only from Source.Dependencies.
//
// The package imports nothing of the broker. This package is not part of the supported API.
package schema
