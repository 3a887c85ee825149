// Package interbroker sends Kafka requests to other brokers over the links between nodes, and answers theirs.
//
//	actor     brokers
//	parent    broker
//	children  call-<n>, one for each request of another broker, or of this one to itself, that takes time
//	owns      the open requests to other brokers and from them
//	on panic  stopped and rebuilt by the broker; all open requests are answered with an error
//	loses     open requests: their senders retry
//	mailbox   one by one
//	blocks    never
//	receives  Ask, Handled, link.Incoming, link.Returned, expire, ended
//	sends     Answered; link.Call (links); link.Answer
//
// A request to this node is handled in the same way, only without the link: the sender need not care where
// the other broker is.
//
//	Ask for another node     a link.Call with the request's frame, answered by link.Returned
//	Ask for this node        the handler that answers clients, answered by Handled
//	link.Incoming            the same, for another node
//
// # Over the link
//
// The body of a call of service kafka is a request as clients send it, and the answer is a response, both
// without the length prefix. Kafka's version of each request is the version of the format, so brokers of
// different builds understand each other as far as they support the same versions. Around a broken link a
// call travels through a third node; a request that a later one has overtaken is refused (sequence.go).
//
// # Bounds
//
//	quantity                   limit        error at the limit
//	pending outgoing requests  maxOpen      link.ErrBusy
//	requests of other brokers  maxServed    link.ErrBusy, to the other broker
//	duration of a request      Ask.Timeout  link.ErrTimeout
//
// The package does not retry requests, and does not choose the broker to send them to. It interprets only
// WriteTxnMarkers, to keep the attempts of a marker in order (marker_order.go).
// It is imported by the packages that send inter-broker requests, and by actors/broker.
//
// This package is not part of the supported API.
package interbroker
