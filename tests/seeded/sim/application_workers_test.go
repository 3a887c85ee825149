package sim

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/workers"
	"github.com/chronik-go/chronik/actors/kit"
)

const (
	deadLetterTopic = "dlq.jobs"
	// One record in poisonEvery makes every worker panic.
	poisonEvery = 61
)

// workers returns a member of the share group that works on middleTopic, which has aborted records too.
func (a *application) workers() kit.Spec {
	w, log := a.load.world, a.log.With().Str("group", "jobs").Logger()
	return workers.Spec(workers.Options{
		Transport: a.newTransport(), Log: &log, Group: "jobs", Topics: []string{middleTopic},
		Count: pick(w, 1, 4), MaxDeliveries: 3, DeadLetterTopic: deadLetterTopic, MarksReceived: true,
		JobTimeout: pick(w, 10*time.Second, 0), RetryPeriod: pick(w, -1, 2*time.Second, 40*time.Second),
		Worker: func() kit.Spec { return kit.Spec{New: func() kit.Actor { return kit.Func(a.load.work) }} },
	})
}

func (l *applications) work(c *kit.Context) {
	switch m := c.Message().(type) {
	case workers.Job:
		workers.MarkReceived(m)
		c.After(l.handlingTime(), kafkaclient.Continuation(func(c *kit.Context) {
			l.maybePanic()
			c.Parent().Tell(l.outcomeOf(&m))
			l.maybePanic()
		}))
	case kafkaclient.Continuation:
		m(c)
	}
}

func (l *applications) outcomeOf(job *workers.Job) workers.Outcome {
	r := storedOf(job.Partition, &job.Record)
	switch {
	case r.id%poisonEvery == 0:
		panic("no worker can process this record")
	case l.strikes("job retried", 0.03):
		return job.Retry()
	case l.strikes("job rejected", 0.01):
		return job.Reject()
	}
	l.world.ledger.counts.shared++
	l.jobsDone[r] = true
	return job.Done()
}

// noteDeadLetters records which records a node begins to write to the dead-letter topic.
func (l *applications) noteDeadLetters(message any) {
	if m, is := message.(deadletter.Send); is {
		for offset := m.First; offset <= m.Last; offset++ {
			l.givenUp[[2]int64{int64(m.Source.Partition), int64(offset)}] = true
		}
	}
}

// compareJobs checks that each committed record is done or in the dead-letter topic, and no other is done. As
// in Kafka, a node drops a dead letter that it cannot write. Its log of that is sampled, so one such line
// excuses all records whose write has begun.
func (l *applications) compareJobs(committed []stored) error {
	type content struct {
		key string
		id  int
	}
	dead, done := map[content]bool{}, 0
	for _, r := range l.read(deadLetterTopic) {
		dead[content{r.key, r.id}] = true
	}
	for _, r := range committed {
		switch {
		case l.jobsDone[r]:
			done++
		case dead[content{r.key, r.id}]:
		case l.world.droppedDeadLetters && l.givenUp[[2]int64{int64(r.partition.Index), r.offset}]:
			l.world.nemesis.done["run with dropped dead letters"] = 1
		default:
			return fmt.Errorf("%w: %+v is neither done nor a dead letter", errBehind, r)
		}
	}
	if done != len(l.jobsDone) {
		return fmt.Errorf("%w: of %d records that are done, %d are committed", errBehind, len(l.jobsDone), done)
	}
	return nil
}
