package mirrors

import (
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
)

// finalTimeout is how long the command waits for open transactions. Most end after a minute.
const finalTimeout = 75 * time.Second

// silentWait is how long it does so without saying why.
const silentWait = 3 * time.Second

// stillOpen says which topics have an open transaction, and how to end it.
const stillOpen = "these topics are read-only now, but still have an open transaction: %s. " +
	"chronik-server transaction list shows it, and transaction abort ends it"

// countStrays counts the committed records that the source lacks.
func (w *adding) countStrays() error {
	w.strays = nil
	for _, topic := range w.topicsIn(api.Diverged) {
		found, err := w.straysOf(&topic)
		if err == nil {
			err = found.count(w.Context, w.logs)
		}
		if err != nil {
			return err
		}
		w.strays = append(w.strays, found)
	}
	return nil
}

// straysOf compares the logs before their forks. If this cluster had lost records that the other one had
// copied, they part earlier.
func (w *adding) straysOf(topic *api.PlannedTopic) (*strays, error) {
	found := &strays{Topic: topic.Name, To: strayName(topic.Name, topic.ID, topic.Forks[0].At)}
	for index, fork := range topic.Forks {
		shared := min(fork.Stable, topic.Stable[index])
		from, err := w.logs.agreeUntil(w.Context, topic, int32(index), shared)
		if err != nil {
			return nil, err
		}
		r := strayRange{fork: fork, from: from, end: topic.Ends[index]}
		r.differs = from < shared || topic.Ends[index] < fork.Offset || slices.Contains(topic.Differs, int32(index))
		if topic.Truncates && !r.differs && index < len(topic.Kept) {
			r.kept = topic.Kept[index]
		}
		if topic.Truncates && w.request.KeepRetention { // Otherwise the mirror would delete those records anyway.
			r.sourceStart = topic.SourceStarts[index]
		}
		found.partitions = append(found.partitions, r)
	}
	return found, nil
}

// saveDiverged makes the diverged topics read-only, and saves what only they have. The next request truncates
// them. Those that it could not truncate are deleted.
func (w *adding) saveDiverged() error {
	var names []string
	for _, topic := range w.topicsIn(api.Diverged) {
		names = append(names, topic.Name)
	}
	if len(names) == 0 {
		return nil
	}
	confirmed := w.topicsIn(api.Diverged)
	if _, err := w.node.ChangeMirror(w.Context, api.Change{Action: api.Seal, Topics: names}); err != nil {
		return err
	}
	diverged, err := w.awaitFinal(names)
	if err != nil {
		return err
	}
	saver, err := newSaver(w.Session, w.logs)
	if err != nil {
		return err
	}
	w.strays = nil
	for _, topic := range diverged {
		found, err := w.straysOf(&topic)
		if err == nil {
			err = saver.save(found)
		}
		if w.strays = append(w.strays, found); err == nil {
			err = w.giveUpStrays(&topic, found, confirmed)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *adding) giveUpStrays(topic *api.PlannedTopic, saved *strays, confirmed []api.PlannedTopic) error {
	if topic.Truncates {
		adoption := api.Adoption{Topic: topic.Name, ID: topic.ID, Ends: topic.Ends, Truncate: true}
		for index, r := range saved.partitions {
			if adoption.Kept = append(adoption.Kept, r.kept); r.differs {
				adoption.Differs = append(adoption.Differs, int32(index))
			}
		}
		w.request.Adopt = append(w.request.Adopt, adoption)
		return nil
	}
	if slices.ContainsFunc(confirmed,
		func(t api.PlannedTopic) bool { return t.Name == topic.Name && t.Truncates }) {
		return fmt.Errorf("topic %s can no longer be truncated; repeat the command", topic.Name)
	}
	admin, err := w.Admin()
	if err != nil {
		return err
	}
	if answer, err := admin.DeleteTopic(w.Context, topic.Name); err != nil {
		return fmt.Errorf("delete %s: %w", topic.Name, ops.Refused(err, answer.ErrMessage))
	}
	return nil
}

// awaitFinal returns the named topics once nothing can be added to them.
func (w *adding) awaitFinal(names []string) ([]api.PlannedTopic, error) {
	for began, polls, told := time.Now(), 0, false; ; polls++ {
		if err := w.makePlan(); err != nil {
			return nil, err
		}
		diverged := slices.DeleteFunc(w.topicsIn(api.Diverged), func(t api.PlannedTopic) bool {
			_, confirmed := slices.BinarySearch(names, t.Name)
			return !confirmed
		})
		var open []string
		for _, topic := range diverged {
			if !topic.Final {
				open = append(open, topic.Name)
			}
		}
		switch waited := time.Since(began); {
		case len(open) == 0:
			return diverged, nil
		case waited >= finalTimeout:
			return nil, fmt.Errorf(stillOpen+"; then repeat the command", api.Few(open))
		case waited >= silentWait && !told:
			told = true
			w.Note("Waiting, because "+stillOpen+".", api.Few(open))
		}
		if err := backoff.Sleep(w.Context, 4*pollBackoff.Pause(polls)); err != nil {
			return nil, err
		}
	}
}
