// Package telemetry takes in what clients report about themselves (KIP-714).
//
//	actor     telemetry
//	parent    broker
//	children  none
//	owns      which clients report what and how often; the sums of what they have reported; what is on its
//	          way to the collector
//	on panic  stopped and rebuilt by the broker; clients that wait are told to ask again
//	loses     what had not reached the collector. Clients go on as with a node that they have not asked before
//	mailbox   one by one: so only one report at a time takes memory
//	blocks    never; the collector is written to by a goroutine
//	receives  Subscribe, Push, sweep, flush, delivered
//	sends     Subscribed, Pushed
//
// # What a client and a broker say to each other
//
//	client                                            broker
//	GetTelemetrySubscriptions                   ─>    which subscriptions match the client?
//	                                            <─    metrics, interval, id of the subscription
//	after 0.5 to 1.5 intervals: PushTelemetry   ─>    is the id the one of now, and the time up?
//	each interval: PushTelemetry                ─>
//	before it closes: PushTelemetry, the last   ─>    at any time, once
//
// Subscriptions are configs of the resource type client-metrics, which the metadata holds. The id of a
// subscription is computed from what is asked for, so that a client may push to another node than the one
// it has asked.
//
//	a request is refused with       if
//	THROTTLING_QUOTA_EXCEEDED       the interval is not over
//	UNKNOWN_SUBSCRIPTION_ID         something else is asked for by now
//	UNSUPPORTED_COMPRESSION_TYPE    nobody knows the codec
//	TELEMETRY_TOO_LARGE             it has more than MaxPushBytes
//	INVALID_RECORD                  it cannot be read, or grows beyond the bounds below
//	INVALID_REQUEST                 the client has said before that it closes
//
// # What becomes of a report
//
// Reports are metrics in the format of OpenTelemetry. They are added up for each software of clients and
// its version, which Prometheus sees at /metrics, and forwarded to a collector if there is one. For the
// collector, each resource says which client it is about, in attributes with the names of KIP-714; nobody
// can claim to be another one there. Counters that began with the client (cumulative ones) cannot be added
// up, so clients are asked for differences.
//
// # Bounds
//
//	what                                bound          what happens there
//	clients that are remembered         maxInstances   the one that has been silent for longest is forgotten
//	bytes of a report, compressed       MaxPushBytes   TELEMETRY_TOO_LARGE
//	and decompressed                    maxPlainBytes  INVALID_RECORD
//	its fields                          maxFields      INVALID_RECORD
//	versions of software with sums      maxVersions    one that is silent for an hour makes room, or it is
//	and metrics of each                 maxMetrics     left out and counted
//	bytes that wait for the collector   maxOutbox      the oldest are dropped and counted
//	resources of a report               maxResources   it is not forwarded
//	one write to the collector          patience       it is repeated after a pause
//	a pause that the collector asks for maxRetryAfter  the write is repeated then
//
// It knows no Kafka request; actors/request/api does. Imported by that and by actors/broker.
package telemetry
