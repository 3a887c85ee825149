// Package clients provides two clients for the tests with hostile input. Socket is a raw connection that
// sends arbitrary bytes. Steady is a normal producer and consumer, which must stay unaffected. Both work over
// TCP in real time and over memnet in virtual time.
//
// Only tests below tests/process/hostile import it. This package is not part of the supported API.
package clients
