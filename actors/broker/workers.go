package broker

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/workers"
	"github.com/chronik-go/chronik/actors/kit"
)

// Job delivers a record to a worker, which responds with the result of its method Done, Retry,
// RetryAfter or Reject.
//
// This type is defined as workers.Job:
//
//	// Job delivers one record to a worker, which may keep the record. The worker gets its next Job
//	// after it has responded with the result of Done, Retry, RetryAfter or Reject, now or in a
//	// later turn.
//	type Job struct {
//		Partition Partition
//		Record Record
//		// Delivery counts the deliveries of the record to the group. It is 1 for the first.
//		Delivery int
//		// Has unexported fields.
//	}
//
//	// Done returns the response that accepts the record as processed.
//	func (Job) Done() Outcome
//
//	// Retry returns the response that asks for another delivery, to any worker of the group, after
//	// a pause that grows with Delivery. The worker is free meanwhile. At the last delivery it has
//	// the effect of Reject.
//	//
//	// A Job comes again with the same Delivery, for up to RetryPeriod, while all jobs fail, and
//	// after a last delivery that a stop or a lost connection may have brought forward. It does not
//	// if MaxDeliveries is set and RetryPeriod is not.
//	//
//	// In a queue, the broker's backoff is the pause, and a Job never comes again with the same
//	// Delivery, unless RetryPeriod or RetryDelay is set.
//	func (Job) Retry() Outcome
//
//	// RetryAfter is like Retry with a pause of d, or none if d is not positive. The next delivery
//	// comes earlier if the member stops. At the last delivery it always has the effect of Reject.
//	// A queue adds its backoff to the pause.
//	func (Job) RetryAfter(d time.Duration) Outcome
//
//	// Reject returns the response that gives up the record. It goes to the dead-letter topic, if
//	// there is one. The causes are wrapped in the Err of the MemberEvent. Chronik also puts the
//	// first 1,024 bytes of their text into the dead letter's header __dlq.errors.message.
//	func (Job) Reject(causes ...error) Outcome
type Job = workers.Job

// Outcome is the response to a Job.
//
// This type is defined as workers.Outcome:
//
//	// Outcome is the response to a Job. Only the methods of Job make a valid one.
//	type Outcome struct {
//		// Has unexported fields.
//	}
type Outcome = workers.Outcome

// WorkerOptions configures a member of a share group. Name, Topics and Worker are required.
//
// From, ReadUncommitted, MaxDeliveries and DeadLetterTopic are configs of the whole group, and Queue and
// Ordered are configs of the topics. The member sets them before it joins. An option with its zero value
// never changes a config that was set.
type WorkerOptions struct {
	// Name is the group id.
	Name   string
	Topics []string
	// From is where a new group begins.
	From StartOffset
	// Worker is the actor that receives Job, one at a time.
	Worker *kit.HostProps
	// Count is the number of workers. The default is 1.
	Count int
	// MaxDeliveries is the number of deliveries after which a record is given up. By default, brokers use 5
	// and allow 2 to 10. If it is set and RetryPeriod is not, a job has one attempt for each delivery.
	MaxDeliveries int
	// DeadLetterTopic gets the records that are rejected or given up. It is created if necessary. The default
	// is the topic that the group has, or else "dlq." and Name, with a hyphen for each character that a topic
	// cannot have, and cut to 249 bytes. By default, brokers require that prefix.
	DeadLetterTopic string
	// AllowDropping lets a group work without a dead-letter topic, and so drop those records. Otherwise Await
	// fails if the group cannot have one, as before Kafka 4.4. A topic that the group has already stays.
	AllowDropping bool
	// Queue makes Topics work queues of the group, and creates those that are missing. It needs Chronik. In a
	// queue, jobs can be scheduled, and the broker's backoff (topic config queue.backoff.ms) replaces the
	// default pauses below. That also holds for a topic that an operator has made a queue.
	Queue bool
	// Ordered is Queue with one job of a key at a time, in their order.
	Ordered bool
	// ReadUncommitted also delivers the records of open and aborted transactions.
	ReadUncommitted bool
	// Preconfigured uses the group's configs as they are, so the principal needs only the right to read the
	// group and the topics. The brokers' defaults are to begin at the latest offset and to read uncommitted.
	// A member that may describe the group's configs requires a dead-letter topic in them; see AllowDropping.
	Preconfigured bool
	// JobTimeout is how long a worker may take to respond. After that its record is retried and the worker is
	// replaced, even if it still blocks. A new worker has as much time again to start. The default is 5
	// minutes.
	JobTimeout time.Duration
	// MaxPrefetch bounds the records that wait for a worker. Within it, the member acquires about 100 ms of
	// work in advance. The default is 500, and -1 acquires records only for idle workers.
	MaxPrefetch int
	// RetryPeriod is the sum of the pauses between the deliveries of a record whose worker responds with
	// Job.Retry, panics or times out. So it is the longest outage that a job outlasts. The default is 6
	// minutes, and -1 delivers records again at once. With 5 deliveries, the default pauses are 1, 6, 43 and
	// 309 s. When ten records have failed and none has succeeded since, jobs are repeated without using up
	// deliveries, for this long and with pauses of up to a twelfth of it. With MaxDeliveries, that needs
	// RetryPeriod to be set. Unless it or RetryDelay is set, pauses end early when they keep healthy jobs from
	// being delivered.
	RetryPeriod time.Duration
	// RetryDelay is the first and shortest of these pauses. The default is 1 s, or 3 s with 4 deliveries and 9
	// s with 3. With 2 deliveries, the only pause is RetryPeriod, unless RetryDelay is longer.
	RetryDelay time.Duration
}

// Workers returns the Props of a member of a share group (KIP-932) in the cluster of kafka, which is an actor
// of Props or Remote. The member supervises a pool of workers, which get each record at least once, and in no
// particular order unless a queue is ordered. A worker that panics or stops is started again after a backoff,
// and its record is retried as by Job.Retry. Failures and jobs that are given up are logged and published as
// MemberEvent. Describe gives the lag, and counts the jobs that wait for a retry or were given up.
//
// The actor responds to Await when it has joined the group, or with the reason why it cannot; it keeps trying
// then. When it gets Stop, when the host stops it, and when kafka is stopped, it finishes the records that it
// has acquired, releases those that wait for a retry, and leaves the group. It logs to the logger of the
// actor system. If the options are invalid, the actor fails.
func Workers(kafka *kit.HostPID, o WorkerOptions) *kit.HostProps {
	topics := slices.Compact(slices.Sorted(slices.Values(o.Topics)))
	worker := kit.HostActor(func() *kit.HostProps { return o.Worker }, workers.MarkReceived)
	return memberProps(kafka, o.Name, o.validate(), func(t kafkaclient.Transport, log *zerolog.Logger) kit.Spec {
		return workers.Spec(workers.Options{
			Transport: t, Log: log, Group: o.Name, Topics: topics, From: o.From, Count: o.Count,
			MaxDeliveries: o.MaxDeliveries, DeadLetterTopic: o.DeadLetterTopic, ReadUncommitted: o.ReadUncommitted,
			Preconfigured: o.Preconfigured, JobTimeout: o.JobTimeout, MaxPrefetch: o.MaxPrefetch,
			RetryDelay: o.RetryDelay, RetryPeriod: o.RetryPeriod,
			AllowDropping: o.AllowDropping, Queue: o.Queue || o.Ordered, Ordered: o.Ordered,
			Worker: func() kit.Spec { return worker }, MarksReceived: true,
		})
	})
}

func (o *WorkerOptions) validate() error {
	isQueue := o.Queue || o.Ordered
	configures := o.From != Earliest || o.ReadUncommitted || o.MaxDeliveries != 0 || o.DeadLetterTopic != "" ||
		isQueue
	switch {
	case o.Worker == nil:
		return errors.New("WorkerOptions.Worker is nil")
	case o.Count < 0:
		return fmt.Errorf("WorkerOptions.Count is %d, and must not be negative", o.Count)
	case o.MaxDeliveries < 0:
		return fmt.Errorf("WorkerOptions.MaxDeliveries is %d, and must not be negative", o.MaxDeliveries)
	case o.MaxPrefetch < -1:
		return fmt.Errorf("WorkerOptions.MaxPrefetch is %d, and must be at least -1", o.MaxPrefetch)
	case o.JobTimeout != 0 && o.JobTimeout < time.Second:
		return fmt.Errorf("WorkerOptions.JobTimeout is %v, and must be at least 1s", o.JobTimeout)
	case o.RetryPeriod < -1:
		return fmt.Errorf("WorkerOptions.RetryPeriod is %v, and must be -1 or not negative", o.RetryPeriod)
	case o.RetryDelay < 0:
		return fmt.Errorf("WorkerOptions.RetryDelay is %v, and must not be negative", o.RetryDelay)
	case o.RetryDelay > 0 && o.RetryPeriod < 0:
		return errors.New("WorkerOptions.RetryDelay cannot be combined with a RetryPeriod of -1")
	case o.DeadLetterTopic != "" && slices.Contains(o.Topics, o.DeadLetterTopic):
		return errors.New("WorkerOptions.DeadLetterTopic is one of Topics, so failed records would never end")
	case isQueue && (strings.Contains(o.Name, ",") || o.Name != strings.TrimSpace(o.Name)):
		return fmt.Errorf("WorkerOptions.Name is %q, and the group of a queue has no comma or outer space", o.Name)
	case o.Preconfigured && configures:
		return errors.New("WorkerOptions.Preconfigured cannot be combined with From, ReadUncommitted, " +
			"MaxDeliveries, DeadLetterTopic, Queue or Ordered")
	}
	return checkSubscription("WorkerOptions", o.Name, o.Topics, o.From)
}
