// Package protobuf parses Protobuf schemas, compares them, and converts their payloads to JSON and back.
//
// A schema is the text of a .proto file, or a FileDescriptorProto in base64. A descriptor is printed as text
// first, so both forms pass the same checks. Imports come from the schema's dependencies and from the
// built-in files. No schema is added to the global registry of the protobuf module.
//
// The printer is part of this package because its layout decides which texts share a schema ID, and because
// it must keep the index of every message. numbering.go explains how messages are counted, and repair.go
// how the flawed schemas of other registries are read. docs/reference/schema-protobuf.md has the rules.
//
// The package imports nothing of the broker. This package is not part of the supported API.
package protobuf
