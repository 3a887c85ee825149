// Package wire defines the bytes that the nodes of a cluster exchange, and moves them over gRPC and over bulk
// connections without copying large data.
//
// It contains no actor and opens no connection. Imported by raftactor/link and raftactor/link/server.
//
// # Streams
//
// The service chronik.peer.v1.Peer has three kinds of streams. A node opens Control to each of its peers, and
// CatchUp on a connection of its own. All Tunnel streams to a peer share one further connection.
//
//	stream       from the node that dials          from the node that is dialed
//	Control      Greet, then Raft, Ping, Pong,     Welcome or Refuse, then Pong, Return
//	             Call, Notice
//	CatchUp      Request                           Refuse or Chunk; Chunk; ...
//	Tunnel       Request, then Chunk               Refuse or an empty Chunk, then Chunk
//
// In an accepted tunnel, an empty Chunk ends the bytes of its direction.
//
// # Bulk connections
//
// Appends, small messages, and calls and answers above 64 KiB have connections of their own, because
// everything on one stream waits for the end of a frame. They use the same port, and the same TLS or secret,
// but no gRPC: after BulkPreface, each frame follows its length (4 bytes, big-endian).
//
//	connection   from the node that dials          from the node that is dialed
//	ForAppends   Request, then Ping, and what      Refuse or Join, then Pong
//	             follows the Greet on Control
//	ForCalls     Request, then Call, Ping          Refuse or Join, then Pong, Return
//
// The Request is sealed. It has the number of the session, the use as its group, and the instance of the
// dialled node as its body (8 bytes, big-endian). A Ping is alone in its frame. A Pong of number 0 answers no
// Ping, and says that bytes are arriving.
//
// # Frames
//
// A message is a frame of at most 128 MiB. It contains items: first the heads of all, then their bodies
// in the same order. That way the bodies, mostly data of entries, are sent from the sender's own memory and
// reach the receiver's memory with one copy.
//
//	+---------+------------------+-------------------+----------------------+
//	| version | length of heads  | heads of items    | bodies               |
//	| 1 byte  | uvarint          |                   | to the frame's end   |
//	+---------+------------------+-------------------+----------------------+
//
// The version is 1. A receiver refuses any other: the stream ends, and both nodes log the reason. Numbers are
// uvarints unless noted; int32 is sent as uint32; a string is its length and its bytes.
//
//	item      head after the kind byte
//	Greet     hello
//	Welcome   hello
//	Refuse    string
//	Join      number of the session, from Welcome
//	Raft      group, message
//	Ping      number, comes back in Pong: at once, or along with a Ping on the connection the other way
//	Pong      number
//	Call      number, service (1 byte), timeout in milliseconds, length of the body
//	Return    number, 0 or 1 and the string of an error, length of the body
//	Notice    service (1 byte), length of the body
//	Request   hello, group, length of the body: what the caller has, or the header of a tunnel
//	Chunk     length of the body
//	Mark      starts, id of the last start, frame: of a data directory, as a rule the dialling node's
//	Sealed    string: HMAC-SHA256 of the frame without this item, see Seal
//
// The commit indexes of all groups travel as a list in a Notice; see CommitService.
//
// The number of a Greet and that of a Welcome have these bits:
//
//	bits    Greet                                     Welcome
//	62      the sender tracks WAL positions           set
//	60-61   set                                       clear
//	52-59   Release, or 0 up to release 0.5.0         the same
//	20-51   the attempt, among those of the sender    the session
//	0-19    the lowest bits of the dialled node's id  the session
//
// Any other node than the dialled one opens no session, and ends the stream after its response.
//
// A Mark item carries the durable WAL position of a data directory, with which peers detect a directory that
// was rolled back. After a Greet with bit 62, the Welcome is followed by a Mark with the position that the
// listener last saw of the dialler. Only a dialler that got this Mark sends Marks of its own directory.
//
// A Refuse is followed by a Greet that identifies the refusing node: an empty node has to learn that a
// cluster exists, even if the cluster does not know it. Bit 62 in that Greet asks for the position that the
// dialler last saw of the refusing node. The dialler's next Greet is then followed by a second Greet, which
// only names that directory, and by its Mark.
//
// A Greet that is followed by a Chunk is a discovery request. The response is a Chunk or a Refuse, and ends
// the stream.
//
// Between nodes with a secret (package secret) the first frame of each side on Control, and the Request of
// CatchUp and Tunnel, end with a Sealed. Its key belongs to the connection, so a hello cannot be changed on
// the way.
//
//	hello     node, directory, cluster (strings), state (1 byte), count of initial voters,
//	          each with node and directory,
//	          raft address, build (strings), feature, instance, then a number: of the attempt among
//	          the sender's (Greet), of the session (Welcome, Request of a bulk connection), or 0
//
//	message   type, to, from, 2 bytes of flags (low byte first), then what the flags announce, in this order:
//	          bit 0 term, 1 logTerm, 2 index, 3 commit, 4 vote, 5 rejectHint, 6 context (string),
//	          7 snapshot (length of a body: raftpb.Snapshot), 8 reject, 9 its value (neither has bytes),
//	          10 entries: their count, and each as below
//
//	entry     1 byte: bits 0-1 type, bit 2 the term is that of the entry before, bit 3 the index follows that
//	          of the entry before; then term and index where the bits are 0; then the length of its data,
//	          which is a body. Before the first entry are logTerm and index of the message.
//
// At the receiver each entry has memory of its own, so a follower can keep an entry without copying it, and
// keeps no other data alive by that.
//
// This package is not part of the supported API.
package wire
