// Package quota implements Kafka's client quotas: it measures usage and computes throttle times.
//
// Limits come from actors/metadata/image/quotas. All connections of a node share one Manager, which has one
// meter for each entity that has a limit: the clients of a user, or those with a client id, share one quota.
//
// # How it is measured
//
// A meter is a token bucket that is stored as a single number, as in the generic cell rate algorithm (GCRA):
// the time at which all past usage is paid for at the quota's rate. Using 5 MB of 10 MB/s moves it by half a
// second. That time may be ahead of now by the quota's burst, and any excess is the throttle time. A meter
// needs no timer, and goroutines update it with one atomic operation.
//
//	quota                       burst                           throttle time
//	producer_byte_rate          a window                        until it is paid for
//	consumer_byte_rate          a window                        until it is paid for
//	request_percentage          a window                        the same, at most a window
//	controller_mutation_rate    all windows, 11 of them         until it is paid for
//	connection_creation_rate    all full windows, 10 of them    the same, at most a window
//
// A window is Kafka's quota.window.size.seconds, one second, and their number quota.window.num. Mutations
// are measured by a token bucket in Kafka too (KIP-599), with this burst. For bytes and CPU time Kafka
// takes the average over all windows, and forgets a window at a time: a client that begins to write as fast
// as it can gets what ten seconds allow at once, then next to nothing for ten seconds, and so on, which is a
// tenth more than the limit in the long run and disturbs everybody else. Here it gets a second's worth and
// then the rate.
//
// # When a limit changes
//
//	the limit is                     the unpaid use
//	raised                           is paid at the new rate, as in Kafka
//	lowered                          takes as long as before
//	removed                          is forgotten
//	overridden for another entity    stays with the old entity, whose meter the client has left
//
// # Tenants
//
// The limits of a tenant hold for the whole cluster and follow topics, not clients: see tenants.go.
//
// # Bounds
//
// A meter without debt is equivalent to a new one, so it is evicted when the table needs room. A client that
// invents client ids therefore leaks no memory. Beyond maxMeters active meters, further entities share one
// meter for each key.
//
// While no limit of a key is set, a check costs one lookup in the metadata image. The package does not
// enforce throttle times; actors/frontend/conn and actors/request/api do. It is imported by those and by
// actors/broker.
//
// This package is not part of the supported API.
package quota
