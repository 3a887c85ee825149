// Package kittest helps to test actors. A Probe is an actor that records the messages it receives. A test
// chooses how the actors run:
//
//	want                                         use
//	one actor, plain steps                       Inline: each Tell returns when all has been handled
//	many actors, any order that could happen     Seeded: one message per turn; a seed decides whose turn it
//	                                             is, and the test moves the clock
//	the real dispatcher, but virtual time        a kit.System inside testing/synctest
//	everything real                              a kit.System
//
// # Virtual time with the real dispatcher
//
// Create the System inside the testing/synctest bubble with the default Clock, and shut it down there.
// time.Sleep then advances virtual time, and synctest.Wait returns when all actors are idle.
//
// The bubble may only contain goroutines of its own: no sockets, no files that block. Timers that go off at
// the same moment run in any order there; use Seeded where the order must come from a seed.
//
// In real time, a test waits up to Deadline for what must happen, and asserts nothing about how long it took.
//
// Only tests import this package. This package is not part of the supported API.
package kittest
