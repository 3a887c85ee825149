// Command bank is an application of several processes, each with a Chronik node and a member of
// protoactor-go's cluster. Its accounts are persistent grains, which keep their balances when a process is
// killed. It reads deposits from its standard input. docs/reference/event-sourcing.md shows how to run it.
//
// This package is not part of the supported API.
package main
