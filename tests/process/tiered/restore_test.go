package tiered

import (
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

func TestDestroyedClusterComesBackWithAllThatWasUploaded(t *testing.T) {
	t.Parallel()
	const partitions, group, position = 3, "billing", 7
	old := newSite(t, lab.Options{Nodes: 3})
	old.StartAll()
	old.create(orders, partitions, tiered())
	old.create(payments, 1, tiered())
	l := old.produce(orders, partitions, 0)
	committed := old.transact(rand.New(rand.NewPCG(seed(t), 0)), 100)
	old.awaitOffset(orders, partitions, latestTiered, position)
	var positions kadm.Offsets
	positions.AddOffset(orders, 1, position, -1)
	must(t, kadm.NewClient(old.admin()).CommitAllOffsets(bounded(t), group, positions))
	old.command("backup")
	old.awaitOffset(payments, 1, latestTiered, 60)
	noted := old.awaitOffset(orders, partitions, latestTiered, slices.Max(old.awaitOffset(orders, partitions, topics.Latest, 0)))

	first := old.killAt(step{done, "put", archive.SuffixLog}) // so that half of an upload is left
	for _, n := range slices.DeleteFunc(slices.Clone(old.Nodes), func(n *lab.Node) bool { return n == first }) {
		n.Kill()
	}
	old.abandon(l)
	for _, n := range old.Nodes {
		n.Wipe()
	}

	options := troubled(3)
	// A sweep that happens to run during the restore is refused, and logs that.
	options.Lines = append(options.Lines, "the restore from the bucket is not complete")
	s := newSiteAt(t, old.prefix, options)
	s.StartAll()
	uploaded, uploadedPayments := s.uploadedEnds(orders, partitions), s.uploadedEnds(payments, 1)[0]
	t.Log(s.command("restore", "--from", s.url(), "--yes"))
	s.AwaitInSync(node.Deadline, orders, payments)
	ends := s.awaitOffset(orders, partitions, topics.Latest, 0)
	if !slices.EqualFunc(ends, uploaded, func(end, uploaded int64) bool { return end == uploaded+partition.SkippedOffsets }) {
		t.Fatalf("the partitions end at %d, and they were uploaded up to %d", ends, uploaded)
	}
	lost := 0
	for p, end := range uploaded {
		if lost += l.WriteOff(int32(p), end); end <= noted[p] {
			t.Errorf("partition %d ends at %d, and clients were told that %d is uploaded", p, end, noted[p])
		}
	}
	t.Logf("%d records were acknowledged, and %d of them not uploaded", l.Acked(), lost)
	restored, err := kadm.NewClient(s.admin()).FetchOffsets(bounded(t), group)
	if got, _ := restored.Lookup(orders, 1); err != nil || got.At != position {
		t.Errorf("the group is at %d, %v; want %d", got.At, err, position)
	}

	// It goes on after the skipped offsets, and the half upload stays until the operator removes the orphans.
	more := s.produce(orders, partitions, 1)
	s.awaitOffset(orders, partitions, earliestLocal, slices.Max(ends)+1)
	s.stop(more)
	s.removeOrphans()
	s.awaitTidy(orders)
	s.verify(l, more)
	committed.checkRestored(t, s, uploadedPayments)
}

// removeOrphans removes the objects that the restore has not adopted. There must be some.
func (s *site) removeOrphans() {
	s.t.Helper()
	claim, err := encrypted.Prefix(s.bucket, func() string { return "" }).ReadOwnership(bounded(s.t))
	must(s.t, err)
	orphans, err := archive.Orphans(bounded(s.t), s.bucket, claim, func([16]byte) bool { return true })
	if err != nil || len(orphans) == 0 {
		s.t.Fatalf("got no orphans, %v; want the half upload", err)
	}
	for _, orphan := range orphans {
		must(s.t, s.bucket.Remove(bounded(s.t), orphan.Name))
	}
}

// command runs one of chronik-server at the first node.
func (s *site) command(arguments ...string) string {
	s.t.Helper()
	output, err := s.Node(1).Command(arguments...)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", arguments, err, output)
	}
	return output
}

// uploadedEnds returns, by the names in the bucket, the offset after the last whole segment of each partition.
func (s *site) uploadedEnds(name string, partitions int) []int64 {
	s.t.Helper()
	ends := make([]int64, partitions)
	for _, object := range s.objects(name) {
		index, err := strconv.Atoi(path.Base(path.Dir(object.Name)))
		must(s.t, err)
		if id, suffix, _ := archive.Parse(object.Name); suffix == archive.SuffixIndex {
			ends[index] = max(ends[index], int64(id.End))
		}
	}
	return ends
}

// checkRestored checks the transactions that were uploaded, up to an offset.
func (l ledger) checkRestored(t *testing.T, s *site, end int64) {
	t.Helper()
	maps.DeleteFunc(l, func(offset int64, _ []byte) bool { return offset >= end })
	l.check(t, s)
}
