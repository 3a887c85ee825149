package tier_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// restartOn starts the node on another disk, or with nil on the same, and returns a copy of the disk that it
// had. The bucket keeps its objects.
func (w *world) restartOn(disk *vfs.Mem) *vfs.Mem {
	w.client.Close()
	must(w.t, w.Stop())
	before, from, names := w.Disk.DurableClone(), w.bucket(), w.objects()
	if disk != nil {
		w.Disk = disk
	}
	for _, name := range without(names, w.objects()) {
		data, err := from.Read(w.t.Context(), name, 1<<20)
		must(w.t, err)
		must(w.t, w.bucket().Put(w.t.Context(), name, bucket.BodyOf(data)))
	}
	must(w.t, w.Start())
	w.client = w.newClient(kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.NoCompression()))
	w.admin = kadm.NewClient(w.client)
	return before
}

// without returns the names that are not among others.
func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}

func (w *world) segmentObjects() []string {
	return slices.DeleteFunc(w.objects(), func(name string) bool { _, _, ok := archive.Parse(name); return !ok })
}

func (w *world) wantOrphans(want []string) {
	w.t.Helper()
	ownership, err := encrypted.Prefix(w.bucket(), func() string { return "" }).ReadOwnership(w.t.Context())
	must(w.t, err)
	orphans, err := archive.Orphans(w.t.Context(), w.bucket(), ownership, func([16]byte) bool { return true })
	must(w.t, err)
	var got []string
	for _, orphan := range orphans {
		got = append(got, orphan.Name)
	}
	if len(want) == 0 || !slices.Equal(got, want) {
		w.t.Errorf("got the orphans %v, want %v", got, want)
	}
}

func TestANodeOnAnOlderCopyKeepsWhatWasUploadedSince(t *testing.T) {
	tiered(t, func(w *world) {
		older, known := w.restartOn(nil), w.objects()
		w.write(30)
		_, err := w.admin.CreateTopic(w.t.Context(), 1, 1, map[string]*string{"remote.storage.enable": new("true")}, "later")
		must(w.t, err)
		must(w.t, w.client.ProduceSync(w.t.Context(), &kgo.Record{Topic: "later"}).FirstErr())
		pass(lag + 3*time.Second)
		forgotten := without(w.objects(), known)

		// Before the first cleanup other records take the offsets, and another topic takes the id of the Raft group.
		w.restartOn(older)
		w.written, w.began = 100, w.began.Add(time.Hour)
		w.write(60)
		_, err = w.admin.CreateTopic(w.t.Context(), 1, 1, nil, "other")
		must(w.t, err)
		pass(3 * grace)
		w.wantOrphans(forgotten)
		w.read(0)

		_, err = w.admin.DeleteTopics(w.t.Context(), topic, "other")
		must(w.t, err)
		w.restartOn(nil)
		pass(3 * grace)
		if got := w.segmentObjects(); !slices.Equal(got, forgotten) {
			w.t.Errorf("got %v after the deletion of all topics, want %v", got, forgotten)
		}
	})
}

func TestANodeThatGetsItsNewerCopyBackUsesNoOrphans(t *testing.T) {
	tiered(t, func(w *world) {
		older := w.restartOn(nil)
		w.write(100)
		pass(3 * time.Second)
		newer, used := w.restartOn(older), w.objects()
		w.write(20)
		pass(3 * time.Second)
		meanwhile := without(w.segmentObjects(), used)
		w.restartOn(newer)
		w.written = 200
		pass(3 * grace)
		w.wantOrphans(meanwhile)
		w.read(0)
	})
}

func TestANodeOnACopyFromBeforeItsRestoreKeepsTheAdoptedSegments(t *testing.T) {
	tiered(t, func(w *world) {
		ctx, b, known := w.t.Context(), w.bucket(), w.objects()
		first, err := encrypted.Prefix(b, func() string { return "" }).ReadOwnership(ctx)
		must(w.t, err)
		var ownership archive.Ownership
		for _, cluster := range []string{"lost", first.Cluster} {
			prefix := encrypted.Prefix(b, func() string { return cluster })
			ownership, err = prefix.TakeOver(ctx)
			must(w.t, err)
			must(w.t, prefix.Settle(ctx, ownership))
		}

		// The bucket says that a Raft group which the metadata has yet to create has adopted a segment.
		origin := partitionlog.Origin{Topic: "restored", TopicID: [16]byte{1}}
		id := partitionlog.RemoteID{End: 10, Owner: ownership.Owner - 1, Group: 5}
		for _, suffix := range []string{archive.SuffixLog, archive.SuffixIndex} {
			must(w.t, b.Put(ctx, archive.Name(ownership.Root, origin, id)+suffix, bucket.BodyOf([]byte("data"))))
		}
		adopted := without(w.objects(), known)
		_, err = archive.SegmentList{
			Kind: archive.Adopted, Owner: ownership.Owner, Group: 20, End: id.End, Segments: []partitionlog.RemoteID{id},
		}.Put(ctx, b, archive.Folder(ownership.Root, origin))
		must(w.t, err)
		pass(3 * grace)

		// Another topic takes the id of that group, and is deleted.
		_, err = w.admin.CreateTopic(ctx, 20, 1, nil, "other")
		must(w.t, err)
		_, err = w.admin.DeleteTopic(ctx, "other")
		must(w.t, err)
		w.restartOn(nil)
		pass(3 * grace)
		if lost := without(adopted, w.objects()); len(lost) > 0 || len(adopted) != 2 {
			w.t.Errorf("of %v, the bucket has lost %v", adopted, lost)
		}
	})
}
