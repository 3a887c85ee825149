// Package history records what the consumers of one share group have observed, and checks it for anomalies.
//
// Check reports an anomaly only if the observed times and delivery counts prove it:
//
//	Lost        a record is never delivered, or in the end is neither finished nor at the delivery limit
//	Shared      a record is delivered while another consumer holds its acquisition lock
//	Miscounted  a delivery count decreases, repeats without a fault, or exceeds the limit
//	Returned    a record that was accepted or rejected is delivered again
//	Overtaken   an available record is skipped in favour of a later record of its partition
//
// A client knows only that the broker acted between a request and its response, an interval called a Span.
// Two events have a known order if the response of one preceded the request of the other, or if their
// delivery counts imply an order.
//
// When a leader changes, a connection closes or a consumer dies, locks may end early, and a delivery count
// may repeat because the end of the previous delivery was not stored. The test records each such interval as
// a Fault, which excuses only the anomalies that it can cause.
//
// The package is pure and uses neither clients nor clocks. Both a simulation and tests of real processes use
// it.
//
// This package is not part of the supported API.
package history
