// Package request defines what all request handlers share: the broker state that they read (Env), the
// identity of the client (Client), and the message that returns a response to the connection (Done).
//
//	actors/request/api      the handlers of all APIs that have no actor of their own
//	actors/request/call     the actor of one request that waits for other actors or for the disk
//	actors/request/produce  the actor of one Produce request
//	actors/request/fetch    the actor for the Fetch requests of one connection
//	actors/request/share    the actor for the ShareFetch and ShareAcknowledge requests of one connection
//
// Each handler authorizes the client itself (authorization.go), once it knows which resources a request
// concerns. Nothing is checked unless ACLs are enforced.
//
// tenants.go has the checks of tenants that ACLs do not make. redirect.go says which requests a
// stalled node leaves to others. leader_hints.go decides which leaders a response names. handover.go
// says which clients go to a standby that has taken over.
//
// The package has no global state: Env is built once and never changes. It is imported by the packages above
// and by those that pass requests to them, such as actors/frontend/conn, localactor and actors/broker.
//
// This package is not part of the supported API.
package request
