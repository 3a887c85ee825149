package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// withoutElections runs a trial that must cause no election, and returns the elections that the trial
// reports.
//
// A starved machine causes elections by itself, because Raft's timeouts cannot be configured. An ordinary run
// therefore repeats the trial until one passes without an election. A product that causes the election does
// so in every trial, and fails at the deadline. A measurement has the machine to itself and makes one trial.
func withoutElections(t *testing.T, trial func() error) error {
	t.Helper()
	if full {
		return trial()
	}
	return lab.Poll(t.Context(), lab.Patience, func(context.Context) error {
		err := trial()
		if t.Failed() {
			return lab.Permanent(err)
		}
		if err != nil {
			t.Logf("repeating the trial after an election: %v", err)
		}
		return err
	})
}

// leaders are those of the metadata and of the partitions of some topics, with their epochs.
type leaders struct {
	quorum lab.Quorum
	view   lab.View
}

// preferredLeaders waits until the preferred replicas lead, after which no leadership is transferred.
func preferredLeaders(c *lab.Cluster, topics ...string) leaders {
	view := c.AwaitPreferred(lab.Patience, topics...)
	return leaders{c.AwaitQuorum(), view}
}

// changed waits until all replicas are in sync and reports the elections since the leaders were noted.
func (before leaders) changed(c *lab.Cluster) error {
	changes := sameViews(before.view, c.AwaitInSync(lab.Patience, slices.Collect(maps.Keys(before.view))...))
	if now := c.AwaitQuorum(); now.Epoch != before.quorum.Epoch || now.Leader != before.quorum.Leader {
		changes = errors.Join(changes, fmt.Errorf("metadata: leader %d at epoch %d became %d at %d",
			before.quorum.Leader, before.quorum.Epoch, now.Leader, now.Epoch))
	}
	return changes
}

// sameViews reports, for each topic, the first partition whose leader or epoch differs between two views.
func sameViews(before, after lab.View) error {
	var changes []error
	for name, partitions := range before {
		for p, was := range partitions {
			if is := after[name][p]; was.Leader != is.Leader || was.Epoch != is.Epoch {
				changes = append(changes, fmt.Errorf("%s-%d: leader %d at epoch %d became %d at %d",
					name, p, was.Leader, was.Epoch, is.Leader, is.Epoch))
				break
			}
		}
	}
	return errors.Join(changes...)
}

// electionsRow adds the line for trials of withoutElections.
func electionsRow(t *testing.T, what string, trials ...error) {
	t.Helper()
	disturbed := slices.DeleteFunc(slices.Clone(trials), func(err error) bool { return err == nil })
	row(t, what, "0", len(disturbed) == 0, "%d of %d trials %v", len(disturbed), len(trials), disturbed)
}
