// Package server receives what the peers of this node send; it is the counterpart of package link.
//
//	Name      server
//	Parent    raft
//	Children  none
//	Owns      the socket that peers dial and the streams they open; the calls that wait for answers from here
//	On panic  stopped with all streams; the parent builds another
//	Loses     nothing that was promised: peers connect again
//	Mailbox   one by one
//	Blocks    never, except at its end, until the goroutines of the streams have ended
//	Receives  stopped (the accept loop)
//	Sends     Bound, link.Greeted, link.Refused (Config.Events), link.Incoming, link.Noticed (Config.Services)
//
// The actor only binds and unbinds the socket. The goroutines of the streams pass on what arrives: Raft
// messages to Config.Deliver, calls and notices to the services, pings back to their senders. An answer is
// accepted by a function on the goroutine that answers, and the writer of the stream sends it.
//
// An incompatible hello is refused. The reason goes to the peer, and once per change to the log and
// Config.Events. Each peer has one session. A new session ends the previous one, whose remaining messages are
// ignored, so that messages of a dead process never follow those of its successor.
//
// An unknown node of the same cluster is refused too. If Config.TrustsPosition allows, that node is asked for
// the WAL position that it last saw of this node. If the position shows that this node's data directory is an
// older copy, Config.Events gets the error of link.PositionTracker.
//
// With TLS, the certificate of a control, catch-up or tunnel stream has to name the node of its hello, by an
// address that this node or a linked peer knows. A bulk stream or connection has to have the certificate of
// its session.
//
// If Peers has a secret, each connection is authenticated with it before anything else (package secret).
//
// Snapshot transfers (catch-ups) share one rate limit, and only a few are served at a time; further ones are
// told to retry later. That leaves most of the network and the disk to producers.
//
//	calls of one peer without an answer   2048; further ones are refused
//	answers that wait for one peer        64 MiB, and as much of large ones; further ones are dropped, the
//	                                      caller has a timeout
//	bulk connections of one peer          wire.MaxBulkConnections, and one for large calls
//	streams on one connection             wire.MaxStreams
//	catch-ups at once                     Config.CatchUps, 4; and as many throttled ones
//	bytes per second of all catch-ups     Config.Rate, 512 MiB
//
// It does not dial and does not interpret what it passes on. Imported by raftactor.
//
// This package is not part of the supported API.
package server
