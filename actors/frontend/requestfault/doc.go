// Package requestfault makes a node fail, delay or drop the Kafka requests of its clients, for tests of those
// clients. A test adds a Fault to a Set and gives the Set to its nodes as broker.Options.RequestFaults.
//
//	action         executes the request  the client gets
//	Fail           no                    Fault.Code
//	FailAfter      yes                   Fault.Code
//	Delay          after Fault.Delay     the response
//	DelayResponse  yes                   the response, after Fault.Delay
//	DropRequest    no                    a closed connection
//	DropResponse   yes                   a closed connection
//
// # Which requests are hit
//
// A fault applies on the node that serves a request, when the request begins there. A fetch that already
// waits for records is not hit, but the next one is. The node's own clients, such as the console and the
// schema registry, are never hit, and neither are the requests that nodes send to each other.
//
// A request is hit by at most one fault, which is the oldest one that is due. It counts against the Skip of
// every fault that it matches.
//
// A request matches a Topic if it names the topic, by name or by id, or if its fetch session or share session
// has the topic. Of the requests that ask for all topics, only Metadata matches. A fault does not match a
// request on which it would have no effect: DelayResponse passes over a Produce request with acks=0, and Fail
// passes over a request whose response has no place for a code.
//
// # Error codes
//
// Without a Topic or a Group, the code replaces the whole response, and is set at each level that has one.
// Otherwise only the matching groups, topics or partitions fail, and the rest of the request is served.
//
// Fetch, ShareFetch and ShareAcknowledge get the code for their partitions, and their session goes on. Only a
// code that is about the session or the group fails such a response as a whole. Metadata gets the code for
// its topics and still lists the brokers. A Produce request with acks=0 and a SASL request that fail also
// close their connection, as in Kafka.
//
// # Order
//
// A connection keeps its order. Later requests wait behind a delayed request, and later responses behind a
// delayed response. Before a connection is dropped, it gets the responses to its earlier requests, and its
// later requests are not executed. A delayed request is not executed if its connection closes first.
//
// # Who uses it
//
// actors/frontend/conn calls Match and carries out the Hit. actors/ops/admin, actors/broker and chroniktest
// fill the Set. The package knows no actors, sockets or clocks.
//
// This package is not part of the supported API.
package requestfault
