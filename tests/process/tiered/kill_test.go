package tiered

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

func isSegment(r request) bool { return strings.Contains(r.path, "/topics/") }

// step is a moment of a request about a segment.
type step struct {
	moment            moment
	operation, suffix string
}

// killAt kills the node that comes to a step first, while its request is held there, and returns it.
func (s *site) killAt(at step) *lab.Node {
	s.t.Helper()
	var taken atomic.Bool
	reached, killed := make(chan int32, 1), make(chan struct{})
	defer close(killed)
	defer s.proxy.follow(nil)
	s.proxy.follow(func(r request) treatment {
		if r.operation != at.operation || !isSegment(r) || !strings.HasSuffix(r.path, at.suffix) || taken.Swap(true) {
			return treatment{}
		}
		return treatment{cut: at.moment, hold: func() {
			reached <- r.node
			<-killed
		}}
	})
	ctx := bounded(s.t)
	select {
	case id := <-reached:
		s.Node(id).Kill()
		return s.Node(id)
	case <-ctx.Done():
		s.t.Fatalf("no node comes to the step %v", at)
		return nil
	}
}

// The last step of an upload races with the leader's note of it and with the removal of local files; power_test.go
// goes through those one by one.
var uploadSteps = []step{
	{before, "put", archive.SuffixLog}, {sending, "put", archive.SuffixLog}, {done, "put", archive.SuffixLog},
	{before, "put", archive.SuffixIndex}, {sending, "put", archive.SuffixIndex}, {done, "put", archive.SuffixIndex},
	{answered, "put", archive.SuffixIndex},
}

// With one node the same one goes on after each kill, with three another one.
func TestKillAtEachStepOfAnUpload(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, lab.Options{Nodes: nodes})
			s.StartAll()
			s.create(orders, 1, tiered())
			l := s.produce(orders, 1, 0)
			for _, at := range uploadSteps {
				s.killAt(at).Start()
				s.AwaitInSync(node.Deadline, orders)
			}
			local := s.offset(orders, earliestLocal)
			s.awaitOffset(orders, 1, earliestLocal, local+1)
			leader := s.Node(s.AwaitInSync(node.Deadline, orders)[orders][0].Leader)
			leader.Kill() // as it removes local segments
			leader.Start()
			s.awaitOffset(orders, 1, earliestLocal, s.offset(orders, topics.Latest))
			s.stop(l)
			s.verify(l)
			s.awaitTidy(orders)
		})
	}
}

// A leader that is replaced in the middle of an upload finishes it, after the next one has looked for orphans.
func TestUploadOfAFormerLeaderIsRemoved(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Options{Nodes: 3, Env: []string{"CHRONIK_REMOTE_GRACE=5s"}})
	s.StartAll()
	s.create(orders, 1, tiered())
	replicas := s.AwaitPreferred(node.Deadline, orders)[orders][0].Replicas
	former, next := replicas[0], replicas[1]
	held, release := context.WithCancel(t.Context())
	defer release()
	s.proxy.follow(func(r request) treatment {
		if r.node == former && r.operation == "put" && isSegment(r) {
			<-held.Done()
		}
		return treatment{}
	})
	await := func(id int32, operation, suffix string) {
		s.Until(node.Deadline, fmt.Sprintf("%s %s by node %d", operation, suffix, id), func(context.Context) error {
			if s.proxy.count(func(r request) bool {
				return r.node == id && r.operation == operation && isSegment(r) && strings.HasSuffix(r.path, suffix)
			}) == 0 {
				return errors.New("there is none")
			}
			return nil
		})
	}
	l := s.produce(orders, 1, 0)
	await(former, "put", archive.SuffixLog)
	must(t, s.Reassign(s.admin(), orders, map[int32][]int32{0: {next, former, replicas[2]}}))
	var partitions kadm.TopicsSet
	partitions.Add(orders, 0)
	_, err := kadm.NewClient(s.admin()).ElectLeaders(bounded(t), kadm.ElectPreferredReplica, partitions)
	must(t, err)
	await(next, "put", archive.SuffixIndex)
	release()
	await(former, "put", archive.SuffixIndex)
	s.stop(l)
	s.awaitTidy(orders)
	s.verify(l)
}

var removalSteps = []step{
	{done, "list", ""}, {before, "delete", ""}, {done, "delete", archive.SuffixIndex}, {done, "delete", archive.SuffixLog},
	{answered, "delete", archive.SuffixLog},
}

// Retention removes from one topic all the time; the other one must keep all.
func TestKillAtEachStepOfARemoval(t *testing.T) {
	t.Parallel()
	const brief = "brief"
	s := newSite(t, lab.Options{Nodes: 1})
	s.StartAll()
	kept := s.fill(40)
	s.create(brief, 1, tiered("retention.bytes=1500000", "remote.backup.enable=false"))
	l := s.produce(brief, 1, 0)
	s.awaitOffset(brief, 1, topics.Earliest, 1)
	for _, at := range removalSteps {
		start := s.offset(brief, topics.Earliest)
		s.killAt(at).Start()
		if got := s.offset(brief, topics.Earliest); got < start {
			t.Errorf("after a kill at %v the log begins at %d, and it began at %d", at, got, start)
		}
	}
	s.stop(l)
	s.awaitTidy(brief)
	s.verify(kept)
	for !s.readsWithoutGap(brief) {
		t.Log("retention has moved the start of the log meanwhile")
	}
}

// readsWithoutGap fails the test unless a topic has a record at every offset from its start to its end. It returns
// false if retention has overtaken the reader.
func (s *site) readsWithoutGap(name string) bool {
	s.t.Helper()
	next, end := s.offset(name, topics.Earliest), s.offset(name, topics.Latest)
	ctx, reader := bounded(s.t), s.reader(name, next)
	defer reader.Close()
	for next < end {
		fetches := reader.PollFetches(ctx)
		if errors.Is(fetches.Err(), kerr.OffsetOutOfRange) && s.offset(name, topics.Earliest) > next {
			return false
		}
		must(s.t, fetches.Err())
		for _, record := range fetches.Records() {
			if record.Offset != next {
				s.t.Fatalf("got offset %d, want %d", record.Offset, next)
			}
			next++
		}
	}
	return true
}
