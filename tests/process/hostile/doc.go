// Package hostile sends bad input to a whole broker while a normal client works. It sends garbage, false
// sizes and counts, and requests cut off in the middle. It has slow senders, readers that never read, clients
// that guess passwords, and ten thousand connections at once. Every record of the normal client must be
// acknowledged and read, memory must stay within its limits, and afterwards all connections must be gone.
//
// No result depends on the speed of the machine. The broker runs in the test process, in one of two ways:
//
//	network  time     checks
//	memnet   virtual  the responses to bad input; that the normal client never waits; when slow clients are
//	                  disconnected; how many TLS handshakes are admitted
//	TCP      real     ten thousand sockets and their memory; how many key derivations are admitted
//
// A third each of the ten thousand connections is silent, reads slowly or writes slowly, and a thousand more
// send garbage and reconnect when they are disconnected. Over TCP a second process holds them, which is this
// test binary started once more. With -short there are a tenth as many, and fewer false requests and logins.
// CHRONIK_SOAK=30m repeats the attack over TCP for 30 minutes, and -seed repeats the random bytes.
//
// The benchmarks measure the normal client's p99 latency against the server program, and print it beside its
// goal. One iteration takes about five seconds:
//
//	go test -run '^$' -bench Crowd -benchtime 7x ./tests/process/hostile
//	go test -run '^$' -bench Guessers -benchtime 15x ./tests/process/hostile
//
// The tests of actors/frontend/conn cover bad input on a single connection; this package covers the effect on
// other clients. Package smallnode sends large requests to a node with little memory.
//
// This package is not part of the supported API.
package hostile
