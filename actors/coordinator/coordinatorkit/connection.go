package coordinatorkit

import "time"

// Connection is the client connection of a request. It is zero if there is none, or if the client uses its
// connections in any order.
type Connection struct {
	Number uint64 // rises with each connection that the node accepts
	Opened time.Time
}
