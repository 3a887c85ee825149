package consumer

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

var errChildStopped = errors.New("the child has stopped")

// newBackoff returns the pauses between the attempts of a partition.
func newBackoff() kit.Restarts {
	return kit.Restarts{
		Limit: kit.NoLimit, Within: time.Minute, Min: 20 * time.Millisecond, Max: 10 * time.Second,
	}
}

// patience is how long a batch may go without a response before the actor reacts.
func (a *partitionActor) patience() time.Duration {
	return cmp.Or(a.options.BatchTimeout, kafkaclient.StallTime)
}

// watchDelivery checks the age of the current batch later. One timer serves all batches, because a timer for
// each would slow down small batches.
func (a *partitionActor) watchDelivery(c *kit.Context, after time.Duration) {
	a.watching = true
	c.After(after, kafkaclient.Continuation(a.checkDelivery))
}

func (a *partitionActor) checkDelivery(c *kit.Context) {
	d := a.delivery
	if a.watching = false; d == nil {
		return
	}
	age := d.age(c.Now())
	switch {
	case age < a.patience():
		a.watchDelivery(c, a.patience()-age)
	case a.options.BatchTimeout == 0:
		err := fmt.Errorf("the batch at offset %d has had no response for %v", d.first, age.Round(time.Second))
		a.report(c, kafkaclient.Unanswered, d, a.retries.attempt(), err)
		a.watchDelivery(c, a.patience())
	default:
		a.replaceChild(c, kafkaclient.TimedOut,
			fmt.Errorf("the child has not responded within the BatchTimeout of %v", a.options.BatchTimeout))
	}
}

func (a *partitionActor) onChildFailed(m kit.ChildFailed) {
	if m.Who == a.child {
		a.crash = fmt.Errorf("the child has panicked: %v", m.Reason)
	}
}

func (a *partitionActor) onTerminated(c *kit.Context, who kit.Address) {
	if who == a.child {
		a.replaceChild(c, kafkaclient.Crashed, cmp.Or(a.crash, errChildStopped))
		return
	}
	a.committing = false // The write may never get a reply.
	a.fail(c, errors.New("the producer of dead letters has failed"))
}

// replaceChild stops the actor and its child. A batch that the child has never received has not failed, so a
// child that cannot start sends no record to the dead-letter topic.
func (a *partitionActor) replaceChild(c *kit.Context, kind kafkaclient.EventKind, cause error) {
	d := a.delivery
	a.delivery, a.releasing = nil, true
	if d == nil || a.options.MarksReceived && !d.received.Load() {
		a.report(c, kind, nil, 0, cause)
		return
	}
	a.countFailure(c, kind, d, cause, true)
}

// retry delivers the records of d to the same child again, after delay or, if that is 0, after a backoff.
func (a *partitionActor) retry(c *kit.Context, d *delivery, cause error, delay time.Duration) {
	if a.countFailure(c, kafkaclient.Retried, d, cause, true); a.retries.givenUp != nil {
		return
	}
	backoff, _ := a.backoff.Failed(c.Now()) // there is no limit
	a.pausing = true
	c.After(cmp.Or(delay, backoff), kafkaclient.Continuation(func(*kit.Context) { a.pausing = false }))
}

// onCommitFailed restarts the partition. Only an output record that can never be written is held against the
// batch. Other errors, such as a missing right or a fenced transaction, would hit every record alike.
func (a *partitionActor) onCommitFailed(c *kit.Context, letter *deadLetter, err error) {
	d := a.finishing
	if letter != nil {
		err = fmt.Errorf("write offset %d to the dead-letter topic %s: %w",
			letter.record.Offset, a.options.DeadLetterTopic, err)
		a.retries = a.retries.afterWriteError(letter.record.Offset, err)
	}
	if d == nil {
		a.fail(c, err)
		return
	}
	refused := false
	switch protocol.CodeOf(err) {
	case protocol.MessageTooLarge, protocol.RecordListTooLarge, protocol.InvalidRecord,
		protocol.InvalidTimestamp:
		refused = letter == nil
	}
	a.releasing = true
	a.countFailure(c, kafkaclient.RequestFailed, d, err, refused)
}

// countFailure reports a failed attempt. blame says that one of the records may be its cause.
func (a *partitionActor) countFailure(c *kit.Context, kind kafkaclient.EventKind, d *delivery, cause error,
	blame bool,
) {
	attempt := a.retries.attempt()
	if a.retries = a.retries.afterFailure(d.last, d.count); blame && d.count == 1 {
		a.retries = a.retries.afterBlame(a.options, d.first, cause, c.Now())
	}
	if err := a.retries.writeErr; err != nil && blame {
		cause = fmt.Errorf("%w; %w", cause, err)
	}
	a.report(c, kind, d, attempt, cause)
}

// fail stops the actor and its child. The member starts both again from the last commit.
func (a *partitionActor) fail(c *kit.Context, err error) {
	a.releasing = true
	a.report(c, kafkaclient.RequestFailed, nil, 0, err)
}

// report tells the member of a failure. d is nil if it concerns no batch.
func (a *partitionActor) report(c *kit.Context, kind kafkaclient.EventKind, d *delivery, attempt int,
	err error,
) {
	m := failed{claim: a.claim, retries: a.retries, event: kafkaclient.MemberEvent{
		Kind: kind, Partition: a.partition, Offset: a.position.offset, Attempt: attempt, Err: err,
	}}
	if d != nil {
		m.event.Offset = d.first
	}
	if kind == kafkaclient.Unanswered || kind == kafkaclient.TimedOut {
		m.waited = a.patience()
	}
	c.Parent().Tell(m)
}
