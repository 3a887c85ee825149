// Command benchnats puts the load of tests/bench/load on NATS JetStream, as far as that is possible, and
// prints results in the same form. It is a module of its own, so that neither the client nor the server,
// which is a tool of the module, becomes a dependency of the broker.
//
//	benchnats create -broker ADDRS -topic T -replicas N   a stream on files with the subject T
//	benchnats delete -broker ADDRS -topic T
//	benchnats flood -broker ADDRS -topic T -record BYTES -for D
//	benchnats small -broker ADDR -topic T -for D          one record of 100 B in flight
//	benchnats pace -broker ADDRS -topic T -rate R -record BYTES -for D
//	benchnats first -broker ADDR -topic T                 tries until a first record is acknowledged
//	benchnats queue -broker ADDR -topic T -jobs N -workers W [-work D] [-waiting M -lead D]
//	    N jobs through a new work-queue stream; see package jobs
//
// Only tests/bench/peers runs it.
//
// This package is not part of the supported API.
package main
