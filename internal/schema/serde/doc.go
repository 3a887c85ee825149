// Package serde converts the keys and values of records to JSON and back. It fetches schemas and their
// references from any registry that has Confluent's REST API, and never registers one.
//
// The command line and the console import it. This package is not part of the supported API.
package serde
