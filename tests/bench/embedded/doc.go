// Command embedded measures the way of a record from a producer to a consumer, with the broker in the same
// process. `make bench-embedded` runs it, and tests/bench/README.md has the method. To compare
// two versions, build this command in the other one, and pass "-systems actors,before -before FILE".
//
// It is a module of its own, so that Chronik does not depend on NATS. It is not part of the supported API.
package main
