// Package jsonschema parses JSON Schema (drafts 4 to 2020-12), compares schemas and validates payloads.
//
// The library santhosh-tekuri/jsonschema checks a schema against its draft and resolves its references. The
// result becomes a graph of nodes that is the same for all drafts. Payloads are validated on that graph,
// because the library's validator cannot be interrupted, and takes exponential time for some small schemas.
// The tests compare the two validators.
//
// A reader is compatible with a writer if every value that is valid for the writer is valid for the reader.
// The comparison is sound but not complete: it refuses what it cannot prove within its budget.
//
// The package imports nothing of the broker. This package is not part of the supported API.
package jsonschema
