package imports

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// newRun prepares an import between two clusters that is planned already.
func newRun(t *testing.T, from, to *cluster) *run {
	t.Helper()
	r := &run{
		result: emptyResult(), command: &Command{AtOnce: 3}, from: from, to: to, nodes: 1,
		progress: show.NewProgress(io.Discard, "copied", 0, show.Bytes),
	}
	t.Cleanup(r.progress.End)
	if err := r.plan(bounded(t)); err != nil {
		t.Fatal(err)
	}
	if err := r.prepare(bounded(t)); err != nil {
		t.Fatal(err)
	}
	return r
}

// noting returns a session that writes its notes to notes.
func noting(t *testing.T, notes io.Writer) *session.Session {
	return session.New(session.World{Context: bounded(t), Stdout: io.Discard, Stderr: notes}, new(session.Flags))
}

func write(t *testing.T, client *kgo.Client, count int) {
	t.Helper()
	for i := range count {
		r := &kgo.Record{Topic: orders.topic, Value: fmt.Append(nil, i)}
		if err := client.ProduceSync(bounded(t), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

// Records, positions and partitions that come while others are copied are copied too, and so are the
// transactions that end within a minute.
func TestWhatComesMeanwhileIsCopied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := chroniktest.Start(t, chroniktest.Topics(1, orders.topic))
		from, to := clusterOf(t, source), clusterOf(t, chroniktest.Start(t))
		write(t, from.client, 20)
		r := newRun(t, from, to)

		if _, err := from.admin.UpdatePartitions(bounded(t), 2, orders.topic); err != nil {
			t.Fatal(err)
		}
		write(t, from.client, 20)
		late := source.Client(t, kgo.TransactionalID("late"))
		if err := late.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		write(t, late, 5)
		ended := make(chan error)
		go func() {
			time.Sleep(30 * time.Second)
			ended <- late.EndTransaction(bounded(t), kgo.TryCommit)
		}()
		where := kadm.Offsets{}
		where.AddOffset(orders.topic, 0, 17, -1)
		if err := from.admin.CommitAllOffsets(bounded(t), "readers", where); err != nil {
			t.Fatal(err)
		}
		if err := r.copyAll(noting(t, io.Discard)); err != nil {
			t.Fatal(err)
		}
		if err := <-ended; err != nil || len(r.Open) > 0 {
			t.Errorf("got %v, %v still open, want the import to wait for the transaction", err, r.Open)
		}
		if err := r.finish(bounded(t)); err != nil {
			t.Fatal(err)
		}
		there, err := from.describeTopics(bounded(t), []string{orders.topic})
		if err != nil {
			t.Fatal(err)
		}
		here, err := to.describeTopics(bounded(t), []string{orders.topic})
		if err != nil {
			t.Fatal(err)
		}
		if got, want := here[orders.topic].spans, there[orders.topic].spans; !slices.Equal(got, want) || len(got) != 2 {
			t.Errorf("got %v, want %v", got, want)
		}
		placed, err := to.admin.FetchOffsets(bounded(t), "readers")
		if at, found := placed.Lookup(orders.topic, 0); err != nil || !found || at.At != 17 {
			t.Errorf("got the position %+v, %v, want 17", at, err)
		}
	})
}

// A transaction that nobody ends holds back what follows it, which the import tells instead of waiting for
// ever; the next one brings it.
func TestATransactionThatStaysOpenIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := chroniktest.Start(t, chroniktest.Topics(1, orders.topic))
		from, to := clusterOf(t, source), clusterOf(t, chroniktest.Start(t))
		write(t, from.client, 10)
		slow := source.Client(t, kgo.TransactionalID("slow"), kgo.TransactionTimeout(10*time.Minute))
		if err := slow.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		write(t, slow, 1)
		write(t, from.client, 10)
		r, notes := newRun(t, from, to), new(strings.Builder)
		if err := r.copyAll(noting(t, notes)); err != nil {
			t.Fatal(err)
		}
		if got := notes.String(); strings.Count(got, "offset 10 of 21, behind the open transaction slow") != 1 {
			t.Errorf("got the notes %q, want the transaction named once", got)
		}
		if !slices.Equal(r.Open, []string{"orders-0"}) || r.problem() == nil {
			t.Errorf("got %v open, want orders-0", r.Open)
		}
		if err := slow.EndTransaction(bounded(t), kgo.TryAbort); err != nil {
			t.Fatal(err)
		}
		if err := r.copyAll(noting(t, io.Discard)); err != nil || len(r.Open) > 0 {
			t.Errorf("got %v, %v open", err, r.Open)
		}
		if end, err := to.offset(bounded(t), orders, requests.LogEnd); err != nil || end != 22 {
			t.Errorf("the copy ends at %d, %v, want 22", end, err)
		}
	})
}

// A topic that is deleted and made anew while it is copied is not mixed with what was copied before.
func TestATopicThatIsMadeAnewIsNotMixed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := chroniktest.Start(t, chroniktest.Topics(1, orders.topic))
		from, to := clusterOf(t, source), clusterOf(t, chroniktest.Start(t))
		write(t, from.client, 10)
		r := newRun(t, from, to)
		if err := r.copyAll(noting(t, io.Discard)); err != nil {
			t.Fatal(err)
		}
		if _, err := from.admin.DeleteTopic(bounded(t), orders.topic); err != nil {
			t.Fatal(err)
		}
		if _, err := from.admin.CreateTopic(bounded(t), 1, 1, nil, orders.topic); err != nil {
			t.Fatal(err)
		}
		write(t, source.Client(t), 30)
		if err := r.copyAll(noting(t, io.Discard)); err != nil || r.problem() == nil {
			t.Error("the records of the new topic were added to those of the old one")
		}
		if end, err := to.offset(bounded(t), orders, requests.LogEnd); err != nil || end != protocol.Offset(10) {
			t.Errorf("the copy ends at %d, %v, want 10", end, err)
		}
	})
}
