// Package capacity keeps the account of what clients make a node hold in memory, and decides whether the node
// may take more.
//
// All resources share one amount of memory, so a node may be filled with any one of them. A request for
// something new is admitted in any of these cases:
//
//	case                                          purpose
//	it fits into the memory                       the usual case
//	its resource stays within its reserve         many groups do not keep out all connections
//	its user is small, and the small users of     one program does not keep out all others
//	its resource stay within that reserve
//	it adds to something that exists, and fits    a consumer can restart on a full node
//	into the memory and a sixteenth
//
// A user is whoever an operator would look for: a topic, a client address, or the common prefix of ids.
//
// The account refuses only what is new. What a node reads from its disks, or takes over from another node, is
// added without a question, so the total can exceed the memory.
//
// Each store charges its size in one place. The sizes are estimates of the live heap, which
// tests/inprocess/capacity keeps within a factor of two. The heap itself is not used, because it rises and
// falls with the requests in progress, and does not say who uses it.
//
// This package is not part of the supported API.
package capacity
