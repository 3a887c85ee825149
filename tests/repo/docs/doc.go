// Package docs checks the documents against the code that they describe.
//
// The tables of Kafka APIs, settings, configs, limits, metrics, alerts and routes are generated from the
// code: go test ./tests/repo/docs -update writes them. cmd/chronik-server does the same for the commands.
// Everything else that can be looked up has to exist: links, files, settings, metrics, HTTP paths and make
// targets that a document names. Go examples have to compile. Package tests/repo/pages runs whole procedures.
//
// This package is not part of the supported API.
package docs
