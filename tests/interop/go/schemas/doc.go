// Command schemas writes and reads records with franz-go and its registry client, package sr. schemas.sh
// describes the commands write and read. The command compile writes the Protobuf descriptors that the
// clients in other languages use in place of generated code.
//
// This package is not part of the supported API.
package main
