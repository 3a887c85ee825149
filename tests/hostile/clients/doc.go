// Package clients has the two kinds of client that the tests with hostile input need: Socket, a raw
// connection that sends any bytes, and Steady, a normal producer and consumer that must not notice. Both work
// over TCP in real time and over memnet in virtual time.
//
// Only tests below tests/hostile import it.
package clients
