// Package schemas has the admin operations that list, show, add, check, compare and delete schemas, and that
// set compatibility levels. They use only Confluent's REST API, so they work on other registries too. The
// package reads no files: its callers pass the text of a schema.
//
// This package is not part of the supported API.
package schemas
