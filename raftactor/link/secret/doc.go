// Package secret authenticates connections between nodes with a shared secret. Both sides prove that they
// know it, in an HMAC challenge-response handshake, before any other traffic. The setting is a list of words:
//
//	CHRONIK_PEER_SECRET="6f1c0e9a..."             connects with nodes that know this one
//	CHRONIK_PEER_SECRET="6f1c0e9a... 02be77d1..." with nodes that know either
//	CHRONIK_PEER_SECRET="6f1c0e9a... none"        also with nodes that have none
//
// # Rotation
//
// Two nodes connect if they have a word in common, where "none" means no secret. So a running cluster gets
// its first secret, or a new one, in two rolling restarts: the first with both words, the second with the new
// word alone. Until the second, the old word stays valid; with "none", unauthenticated clients can still
// connect.
//
// # On the wire
//
// The dialler sends first, exactly as many bytes as the HTTP/2 preface has, so that a node without a secret
// rejects them at once.
//
//	dialler   8 bytes "chronik1", 16 random bytes
//	listener  the same with random bytes of its own
//	dialler   2 proofs of 32 bytes, one for each word; one word is proven twice
//	listener  1 byte: 1 if it knows one of these words, else 0; its own proof of the same word, or zeros
//
// A listener that requires TLS answers the first bytes with "chronik: TLS is required", and hangs up.
//
// A proof is the HMAC-SHA256, keyed with the word, of the side's name and both nonces. It is valid for one
// connection and one direction, so it cannot be replayed or reflected. A third HMAC, which is never sent, is
// the key with which both sides authenticate their hellos (wire.Seal).
//
// # Threat model
//
//	an attacker who                        with a secret               with [peer_tls]
//	connects to the port                   is rejected                 is rejected
//	listens at the address of a node       is rejected                 is rejected
//	replays a recorded handshake           is rejected                 is rejected
//	relays one node to another's port      the hellos do not match     is rejected
//	reads the network                      reads all data              reads nothing
//	changes data on the network            can do so after the hello   the connection ends
//
// An attacker who listens at the address of a node obtains a proof for offline guessing. That is why a secret
// has to be long, and should be random.
//
// # Limits
//
// An unauthenticated connection costs a goroutine and a few KiB. There are at most 256 of them; one more
// closes the oldest connection of the host that has the most. Each step has a timeout. A
// rejected host is logged once an hour for each reason, in at most 64 lines.
//
// It knows nothing of actors, gRPC and Raft. Imported by raftactor/link, the packages below it, and
// actors/config.
//
// This package is not part of the supported API.
package secret
