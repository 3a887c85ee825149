// Package quota measures what clients use, and says how long they have to wait for more.
//
// Limits come from actors/metadata/image/quotas. All connections of a node share one Book, and in it one
// meter for each entity that has a limit: the clients of a user, or those with a client id, share what they
// may have.
//
// # How it is measured
//
// A meter is a single number: the time at which everything that was used is paid for, at the rate of the
// limit. Using 5 MB of 10 MB/s moves it by half a second. Nobody waits until that is more than the credit
// of the quota ahead of now; what is beyond is the delay. It is a token bucket without a clock of its own,
// and any number of goroutines use it with one atomic operation.
//
//	quota                       credit                          delay
//	producer_byte_rate          a window                        until it is paid for
//	consumer_byte_rate          a window                        until it is paid for
//	request_percentage          a window                        the same, at most a window
//	controller_mutation_rate    all windows, 11 of them         until it is paid for
//	connection_creation_rate    all full windows, 10 of them    the same, at most a window
//
// A window is Kafka's quota.window.size.seconds, one second, and their number quota.window.num. Mutations
// are measured by a token bucket in Kafka too (KIP-599), with this credit. For bytes and processor time
// Kafka takes the average over all windows, and forgets a window at a time: a client that begins to write
// as fast as it can gets what ten seconds allow at once, then next to nothing for ten seconds, and so on,
// which is a tenth more than the limit in the long run and disturbs everybody else. Here it gets a second's
// worth and then the rate.
//
// # When a limit changes
//
//	the limit is                     the unpaid use
//	raised                           is paid at the new rate, as in Kafka
//	lowered                          takes as long as before
//	removed                          is forgotten
//	overridden for another entity    stays with the old entity, whose meter the client has left
//
// # Bounds
//
// A meter that is paid for says as much as none, so it goes when room is needed. A client that invents client
// ids leaves nothing behind by that. Past maxMeters that are in use, newcomers share one meter for each key.
//
// While no limit of a key is set, asking for it costs a look at the image. It keeps no connection waiting and
// knows no request; actors/conn and actors/request/api do. Imported by those and by actors/broker.
package quota
