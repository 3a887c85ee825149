// Command hello starts a node inside its own process, writes one record with a Kafka client, and prints all
// records that its runs have written. It opens no port. docs/use/embedding.md quotes it as the first program.
//
// This package is not part of the supported API.
package main
