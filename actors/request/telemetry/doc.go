// Package telemetry receives the metrics that clients push to the broker (KIP-714).
//
//	actor     telemetry
//	parent    broker
//	children  none
//	owns      client instances and their subscriptions; aggregated metrics; the queue for the collector
//	on panic  stopped and rebuilt by the broker; waiting clients get a retriable error
//	loses     reports that have not reached the collector. Clients continue as with a new broker
//	mailbox   one by one, so only one decoded report is in memory
//	blocks    never; a goroutine writes to the collector
//	receives  Subscribe, Push, sweep, flush, delivered
//	sends     Subscribed, Pushed
//
// # Protocol
//
// A client sends GetTelemetrySubscriptions and receives the requested metrics, a push interval and a
// subscription id. It sends the first PushTelemetry after 0.5 to 1.5 intervals, and then one per interval.
// Before it closes, it may send one terminating push at any time.
//
// Subscriptions are configs of the resource type client-metrics in the cluster metadata. The subscription
// id is a hash of the subscription, so a client may subscribe at one node and push to another.
//
//	error                         cause
//	THROTTLING_QUOTA_EXCEEDED     the push interval has not elapsed
//	UNKNOWN_SUBSCRIPTION_ID       the subscription has changed
//	UNSUPPORTED_COMPRESSION_TYPE  the codec is unknown
//	TELEMETRY_TOO_LARGE           the payload exceeds MaxPushBytes
//	INVALID_RECORD                the payload is malformed or exceeds the bounds below
//	INVALID_REQUEST               the client has already sent its terminating push
//
// # Aggregation and forwarding
//
// A report is the OpenTelemetry payload of one push. Reports are summed by client software and version for
// /metrics, and forwarded over OTLP/HTTP if a collector is configured. The broker sets the KIP-714
// attributes that identify the client on each forwarded resource, so a payload cannot forge them.
// Cumulative counters cannot be summed, so the broker requests delta temporality.
//
// # Bounds
//
//	what                            bound          what happens there
//	client instances                maxInstances   the least recently seen is evicted
//	memory of the instances         node capacity  THROTTLING_QUOTA_EXCEEDED
//	compressed bytes of a report    MaxPushBytes   TELEMETRY_TOO_LARGE
//	decompressed bytes              maxPlainBytes  INVALID_RECORD
//	protobuf fields of a report     maxFields      INVALID_RECORD
//	aggregated client versions      maxVersions    one idle for an hour is evicted, or the new one is omitted
//	metrics of each version         maxMetrics     further metrics are omitted; omitted values are counted
//	bytes queued for the collector  maxOutbox      the oldest reports are dropped and counted
//	resources of a report           maxResources   the report is not forwarded
//	one write to the collector      writeTimeout   the write is retried with backoff
//	the collector's Retry-After     maxRetryAfter  the write is retried at the bound
//
// The Kafka requests are decoded in actors/request/api. That package and actors/broker import this one.
//
// This package is not part of the supported API.
package telemetry
