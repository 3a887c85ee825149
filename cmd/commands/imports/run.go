package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// run is the state of one import.
type run struct {
	result
	command  *Command
	from, to *cluster
	nodes    int    // of the new cluster
	sourceID string // the id of the source cluster

	state         state
	forgeable     bool              // The state may not be that of imports, and so removes no ACL.
	defaults      map[string]string // the default configs of topics in the new cluster
	foreignTopics map[string]bool   // topics of the new cluster that only share a name with the source's
	acls          aclPlan
	positions     kadm.FetchOffsetsResponses // of the source's groups
	positionsErr  error                      // why there are none
	shares        map[string]error           // share groups, with why their offsets are unknown
	finished      requests.Known             // of the source's share groups, as last read
	progress      *show.Progress
	written       atomic.Int64 // bytes
	schemaGaps    []string     // what the new cluster needs in its config of gaps between schema ids
	schemasCopied bool         // The last round has ended with all records of the schema registry's topic.
}

// result is what is printed.
type result struct {
	Topics         []*work   `json:"topics"`
	ConfigsLeftOut []leftOut `json:"configs_left_out"` // that the new cluster does not take
	ACLs           int       `json:"acls"`             // that are new
	ACLsLeftOut    bool      `json:"acls_left_out"`
	Groups         []group   `json:"groups"`
	Users          []string  `json:"users_left_out"` // no cluster gives out passwords
	UpTo           time.Time `json:"up_to"`          // what was committed then was copied
	Open           []string  `json:"open"`           // partitions where a transaction holds back the rest
	Bytes          int64     `json:"bytes"`
	Seconds        float64   `json:"seconds"`

	ACLsRemoved  int      `json:"acls_removed"`         // that the source has revoked
	ACLsFiltered []string `json:"acls_of_other_topics"` // left out with their topics
	ACLsForeign  []string `json:"acls_not_in_source"`   // that stay
	Notes        []string `json:"notes"`
	Warnings     []string `json:"warnings"` // what will go wrong for clients unless the operator acts
	Problems     []string `json:"problems"` // differences that make the command fail
}

// emptyResult has lists and no null in JSON.
func emptyResult() result {
	return result{
		Topics: []*work{}, ConfigsLeftOut: []leftOut{}, Groups: []group{}, Users: []string{}, Open: []string{},
		ACLsFiltered: []string{}, ACLsForeign: []string{}, Notes: []string{}, Problems: []string{},
		Warnings: []string{},
	}
}

const (
	// Records produced during a round are copied in another round. The rounds end when one is shorter than
	// shortRound, or no shorter than the last, which means that the import is not catching up.
	shortRound = 2 * time.Second
	// openTxnTimeout is how long to wait for transactions that are open when all else is copied. Kafka ends
	// them after a minute, unless their producer has asked for more time.
	openTxnTimeout      = 75 * time.Second
	openTxnSilence      = 3 * time.Second // A longer wait is explained to the user.
	openTxnPollInterval = 500 * time.Millisecond
	// releaseTimeout is how long an interrupted import tries to make its topics writable.
	releaseTimeout = 3 * time.Second
)

func (r *run) note(format string, values ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, values...))
}

func (r *run) warn(format string, values ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, values...))
}

// fail records an error, if there is one. The import goes on, and fails in the end.
func (r *run) fail(err error) {
	if err != nil {
		r.Problems = append(r.Problems, err.Error())
	}
}

// failTopic is fail for an error that ends the copying of one topic.
func (r *run) failTopic(one *work, err error) {
	if err != nil {
		one.Problem = cmp.Or(one.Problem, err.Error())
		r.fail(fmt.Errorf("topic %q: %w", one.Name, err))
	}
}

// active returns the topics that have not failed.
func (r *run) active() []*work {
	return rules.Filter(r.Topics, func(one *work) bool { return !one.failed() })
}

// prepare makes the topics ready for records.
func (r *run) prepare(ctx context.Context) error {
	if err := r.createStateTopic(ctx); err != nil {
		return err
	}
	if err := r.skipSchemaIDs(ctx); err != nil {
		return err
	}
	if err := r.denyReading(ctx); err != nil {
		return err
	}
	for _, one := range r.Topics {
		err := r.hold(ctx, one)
		if err != nil && isSchemas(one) { // A registration since the plan may have taken an id of the source.
			return err
		}
		r.failTopic(one, err)
	}
	return ctx.Err()
}

// copyAll copies in rounds until the copy has all that the source has.
func (r *run) copyAll(s *session.Session) error {
	ctx, noted := s.Context, false
	var goals map[topicPartition]protocol.Offset // offsets that the last stable offsets must reach
	var since time.Time                          // when the goals were set
	for last := time.Duration(1<<63 - 1); ; {
		began := time.Now()
		if err := r.refreshSource(ctx); err != nil {
			return err
		}
		r.UpTo = began
		if err := r.round(ctx); err != nil {
			return err
		}
		if took := time.Since(began); took > shortRound && took < last {
			last = took
			continue
		}
		if goals == nil {
			goals, since = r.ends(), time.Now()
		}
		if r.Open = r.short(goals); len(r.Open) == 0 || time.Since(since) > openTxnTimeout {
			return nil
		}
		if !noted && time.Since(since) > openTxnSilence {
			noted = true
			r.noteOpenTransactions(s)
		}
		if err := backoff.Sleep(ctx, openTxnPollInterval); err != nil {
			return err
		}
	}
}

// noteOpenTransactions names the transactions of the source for which the import waits.
func (r *run) noteOpenTransactions(s *session.Session) {
	partitions := map[string][]int32{}
	for _, topic := range r.active() {
		for i, part := range topic.parts {
			if part.there.stable < part.there.end {
				partitions[topic.Name] = append(partitions[topic.Name], int32(i))
			}
		}
	}
	found := transactions.FindBlocked(s.Ops(), r.from.client, partitions)
	for _, sentence := range transactions.Sentences(found.Blocked) {
		s.Note("In the source, %s.", sentence)
	}
	s.Note("The import waits up to %s for open transactions to end.", show.Time(openTxnTimeout))
}

// refreshSource fetches the source's offsets. Group offsets come first, so that none is beyond a log end.
func (r *run) refreshSource(ctx context.Context) error {
	if r.wants(groupsPart) {
		r.positionsErr = retry(ctx, func() error { return r.fetchPositions(ctx) })
	}
	var names []string
	for _, one := range r.active() {
		names = append(names, one.Name)
	}
	found, err := r.from.describeTopics(ctx, names)
	if err != nil {
		return err
	}
	for _, one := range r.active() {
		err := found[one.Name].check(one.Partitions)
		if err == nil {
			one.follow(found[one.Name])
			err = r.to.addPartitions(ctx, one.Name, one.Partitions)
		}
		r.failTopic(one, err)
	}
	return ctx.Err()
}

// round copies and compares what is committed now. A partition that fails stops no other topic.
func (r *run) round(ctx context.Context) error {
	type step struct {
		topic  *work
		number int32
		left   int64
	}
	var steps []step
	for _, one := range r.active() {
		for i, p := range one.parts {
			if p.compared < p.there.stable || p.start < p.there.start {
				steps = append(steps, step{one, int32(i), p.left()})
			}
		}
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(b.left, a.left) })
	failures := make([]error, len(steps))
	var group errgroup.Group
	group.SetLimit(r.command.AtOnce)
	for i, one := range steps {
		group.Go(func() error {
			failures[i] = r.copyPartition(ctx, one.topic, topicPartition{one.topic.Name, one.number})
			return ctx.Err()
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for i, one := range steps {
		if !one.topic.failed() {
			r.failTopic(one.topic, failures[i])
		}
	}
	return nil
}

// copyPartition copies one partition, has it begin where the source begins, and compares it.
func (r *run) copyPartition(ctx context.Context, one *work, at topicPartition) error {
	p := &one.parts[at.number]
	copier := &copier{from: r.from, to: r.to, copied: func(bytes int64) {
		r.progress.Add(bytes)
		r.written.Add(bytes)
	}}
	resumed, empty := p.compared < p.end, p.end == 0
	p.writing = true
	if err := copier.copy(ctx, at, p.there.stable); err != nil {
		return err
	}
	p.writing, p.end = false, max(p.end, p.there.stable, copier.end)
	start, err := r.from.offset(ctx, at, requests.LogStart)
	if err != nil {
		return err
	}
	p.start = min(start, p.end)
	if err := copier.trim(ctx, at, p.start); err != nil {
		return err
	}
	switch {
	case r.command.Unchecked && empty:
	case copier.gaps, resumed && (one.mayCompact() || r.copyCompacts(one)):
		// A tombstone can only have been missed in a gap, or in what an earlier import has left uncompared.
		p.compared = 0
		err = r.compareKeys(ctx, one, at, p.start, rules.MaxStaleKeys)
	case !r.command.Unchecked:
		err = r.comparison(ctx, one, at, max(p.compared, p.start), p.end).Run()
	}
	if errors.Is(err, rules.ErrDifferent) {
		return fmt.Errorf("partition %s was copied, but is not equal: %w: %s", at, err, importAgain)
	}
	if err == nil {
		p.compared = p.end
	}
	return err
}

// ends returns where the logs of the source end, committed or not.
func (r *run) ends() map[topicPartition]protocol.Offset {
	ends := map[topicPartition]protocol.Offset{}
	for _, one := range r.Topics {
		for i, part := range one.parts {
			ends[topicPartition{one.Name, int32(i)}] = part.there.end
		}
	}
	return ends
}

// short returns the partitions whose last stable offset is below their goal.
func (r *run) short(goals map[topicPartition]protocol.Offset) []string {
	open := []string{}
	for _, one := range r.active() {
		for i, part := range one.parts {
			if at := (topicPartition{one.Name, int32(i)}); part.there.stable < goals[at] {
				open = append(open, at.String())
			}
		}
	}
	return open
}

// releaseAll releases the held topics, the failed ones too.
func (r *run) releaseAll(ctx context.Context) {
	for _, one := range r.Topics {
		if one.held {
			err := r.release(ctx, one)
			one.held = err != nil
			r.failTopic(one, err)
		}
	}
}

// finish applies the final topic configs, the offsets and configs of groups, and the ACLs.
func (r *run) finish(ctx context.Context) error {
	r.schemasCopied = !slices.Contains(r.Open, topicPartition{registry.Topic, 0}.String()) &&
		slices.ContainsFunc(r.active(), isSchemas)
	r.releaseAll(ctx)
	r.fail(r.positionsErr)
	r.syncGroups(ctx)
	r.fail(r.syncGroupConfigs(ctx))
	r.fail(r.syncACLs(ctx))
	return ctx.Err()
}
