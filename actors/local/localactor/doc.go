// Package localactor handles Kafka requests from code in the broker's own process, without a socket.
// Applications send the messages of actors/local to the root actor of actors/broker, which forwards them.
//
//	actor     local
//	parent    broker
//	children  write-<id>, call-<id>, pull-<id>
//	owns      the callers that wait for an answer; who watches which partition
//	on panic  rebuilt by the broker; all waiting callers get an error
//	loses     watches, whose callers are told, and open requests, like a connection that breaks
//	mailbox   one by one
//	blocks    no
//	receives  local.Produce, local.Request, local.Unwatch, pull.Fetch, pull.Watch, pull.Next,
//	          produce.Verified, produce.Done, produce.Sweep, request.Done, Drain, drainExpired,
//	          request.Abandon
//	sends     local.Produced, local.Responded, Drained; group.Propose to the partitions; Fetched and
//	          Arrived in place of a pull
//
// A Produce is handled like a client's produce request with acks=all: the same checks, the same actors, and
// Produced comes when the records are durable on a quorum. The appends of one sender are proposed in the
// order in which they were sent; those of a transaction wait while an earlier one is being verified with the
// transaction coordinator, and those of a partition while an earlier one awaits schema validation.
// A Request is any other request of Kafka's protocol.
//
// Applications send their requests without a kit.Call, so this actor fails them itself (failures.go).
//
// The memory of the records counts towards the budget that all connections share. If the budget is
// exhausted, a Produce fails at once.
//
// It is imported by actors/broker. This package is not part of the supported API.
package localactor
