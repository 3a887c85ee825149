// Command shop is an application of several processes, each with a Chronik node and its actors. It reads
// orders from its standard input, turns each into exactly one invoice, and mails the invoices. It opens no
// Kafka port. docs/use/embedding.md explains the code, and shows how to run it.
//
//	standard input ─► orders ─► billers (Group) ─► invoices ─► mailers (Workers) ─► standard output
//	                                                              └─► dlq.invoices
//
// This package is not part of the supported API.
package main
