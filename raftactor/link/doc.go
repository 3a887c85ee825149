// Package link is the outgoing side of the transport between nodes, with one actor for each peer. A link
// carries Raft messages, RPCs (Call) and one-way messages (Notice), and is the node's failure detector for
// that peer. A connection starts with a handshake in which both nodes send a Hello.
//
//	Name      link-<node>
//	Parent    raft
//	Children  none
//	Owns      the connections to one peer, which it makes and uses to send; the calls that wait for answers
//	On panic  stopped; the connections close, open calls are answered; the parent builds another
//	Loses     messages that waited to be sent
//	Mailbox   one by one
//	Blocks    never
//	Receives  Dial, SetAddress, Leaving, Call, Notice (anybody), opened, ended (the dialer), returned (the
//	          reader), retry, expire (itself)
//	Sends     Up, Down, Refused (Config.Events), Returned (callers)
//
// A network loses messages, so a Call to a peer keeps a deadline of its own here, unlike a kit.Call.
//
// Package server receives what peers send to this node. It passes on Incoming and Noticed, takes Answer, and
// sends Greeted.
//
// Other packages build neither Call nor Answer. They declare a Method, which actors call with Send and
// goroutines with Call, and which a service answers with Serve, or with Accept and later Answer.
//
// # Control path and data path
//
// The actor does the rare things: it decides when to dial and when a link is up. Frequent traffic bypasses
// it: Peers is a table that any goroutine may read, Peers.Send puts messages into the outbox of a stream
// under a mutex, and the stream's writer sends them. So a Raft message passes no mailbox on its way, a slow
// peer delays only its own writers, and the messages of one sender keep the order of the outbox.
//
// Each node dials each other, and each connection is used in one direction, except for pongs and answers.
// The control connection has the hello, the pings and small answers. Everything else uses bulk connections
// (bulk.go), which need fewer goroutines and copies than gRPC. All small messages share one, so they never
// wait behind data, and may overtake it. Appends use Options.Connections more, each group always the same
// one, and calls and answers above 64 KiB have the last. All connections of a link end together. Package wire
// has the formats.
//
// A tunnel (Peers.Tunnel) is a byte stream to a peer that ends with the link. The tunnels to one peer share a
// further connection, which exists only while there are any. Each has its own flow-control window.
//
// # States
//
//	state     what happens             then
//	waiting   backoff over, Dial,     dialing
//	          SetAddress
//	dialing   hello answered, and the  up; Up is told
//	          bulk connections made
//	          refused or failed        waiting: 50 ms at first, doubled up to 1 s, with jitter
//	          timeout of either        failed: 1 s at first, then as in timeouts.go
//	          Dial                     dials again at once; but only after a failure if the attempt is younger
//	                                   than 100 ms, or was begun by a Dial for the same process
//	up        a connection lost, or    waiting; Down is told, the queue is dropped, calls get ErrLost
//	          silence, 500 ms, or a
//	          bulk connection stalls
//	          for up to four times that
//
// Links send a heartbeat, or ping, every 125 ms (see pings.go and heartbeat.go), and a node considers a peer
// alive exactly while its link is up. A peer that has sent its hello is certainly listening, so the receiver
// of Greeted sends Dial to the link. Nodes that start one after the other are thus connected within a round
// trip.
//
// There may be two addresses: the one that the link began with, and the newest. Attempts alternate between
// them, the newest first, since either may be out of date. A hello names the node that it is meant for, so an
// attempt that reaches another node does not replace the link to that node.
//
// # Authentication
//
// With Options.TLS, nodes authenticate each other by certificates (mutual TLS) and their traffic is
// encrypted. With Options.Secret, both sides first prove that they know a shared secret, but nothing is
// encrypted; package secret has the threat model. With neither, any client that reaches the port can act as a
// node.
//
// Options.AllowPlaintext is the stage between no TLS and TLS. Such a node dials with TLS, and again without
// it if the peer does not speak TLS. Its server tells the two kinds of connection apart by their first byte.
// Connections without TLS need the secret, if there is one.
//
// # Bounds
//
//	appends that wait for one peer     Options.Queue, 64 MiB; further ones are dropped, Send returns false
//	other messages that wait           16 MiB, the same
//	large calls that wait              64 MiB; further ones get ErrBusy
//	calls open on one link             1024; further ones get ErrBusy
//	one message, one call              128 MiB, 64 MiB
//	unread bytes of one tunnel         16 MiB to the peer, 2 MiB from it; the writer waits
//
// It does not interpret Raft messages, calls and notices. Imported by raftactor, raftactor/group and the
// packages that talk to their counterparts on other nodes.
//
// This package is not part of the supported API.
package link
