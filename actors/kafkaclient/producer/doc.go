// Package producer writes the records of an application: partitioned by key, batched, idempotent (KIP-98)
// and with acks=all. Transaction does the same for a consumer that commits its offsets with its output.
//
//	actor     producer
//	parent    broker, or the root of a remote client
//	children  none
//	owns      the unacknowledged records, the producer id and the sequence numbers
//	on panic  rebuilt at the next Send; all unacknowledged records get an error
//	loses     unacknowledged records, which may have been written
//	mailbox   batched: the records of a turn share requests
//	blocks    never
//	receives  Send (also within a kit.HostRequest), kafkaclient.Drain, kafkaclient.Continuation
//	sends     Sent, kafkaclient.Drained
//
// A Send is no kit.Call, because the host's actors send it, and one for each record would cost an allocation.
// The producer answers the records that it holds when it stops or fails.
//
// # Batching
//
// No timer delays a record. Records accumulate while earlier requests to their leader are in flight, so
// batches grow with the load.
//
// # Order
//
// Each partition has a queue of batches. Up to five are in flight, which is as many as a broker remembers to
// detect duplicates. Only the response for the oldest batch decides:
//
//	response                        action
//	success                         acknowledge the batch
//	retriable error, or none        wait for the other responses, then send all batches again
//	a record is invalid or large    split the batch until that record is alone, and fail only that record
//	the same, after a lost attempt  the same if a probe shows that nothing was written; otherwise ErrTimeout
//	the broker lost the sequence    number all batches anew, if none can have been written
//	Timeout has passed              fail the batches that are that old, and go on with the younger ones
//	other error                     fail all batches of the partition
//
// Batches are numbered anew with a higher producer epoch (KIP-360), which fences delayed requests. A broker
// accepts any sequence number from a producer that it does not know. So only one batch is in flight until
// the partition has a recent acknowledgement.
//
// # Metadata
//
// A record waits for a refresh if the metadata of its topic is older than kafkaclient.MetadataMaxAge, unless
// the topic is busy. A refresh lets brokers create only the topics for which records wait. Requests name a
// topic by its id where the broker supports that. When the id changes, the records that were certainly not
// written get a partition of the new topic, and the others fail with ErrTimeout.
//
// This package is not part of the supported API, except for the types that have an alias in actors/broker.
package producer
