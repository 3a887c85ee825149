package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

var origin = partitionlog.Origin{Topic: "t", Partition: 2}

func idOf(t *testing.T, text string) (id partitionlog.RemoteID) {
	_, err := fmt.Sscanf(text, "%d-%d-%d-%d", &id.Base, &id.End, &id.Owner, &id.Group)
	must(t, err)
	return id
}

func textOf(id partitionlog.RemoteID) string {
	return fmt.Sprintf("%d-%d-%d-%d", id.Base, id.End, id.Owner, id.Group)
}

// contentOf returns the two objects of a segment.
func contentOf(t *testing.T, id partitionlog.RemoteID) (log, index []byte) {
	l, err := partitionlog.Open(vfs.NewMem(), "/t-2", partitionlog.Config{}, nil, partitionlog.Boot)
	must(t, err)
	defer l.Close()
	for offset := range id.End {
		must(t, l.Append([]batch.Batch{batch.Filler(offset, offset, 1)}))
	}
	must(t, l.AdvanceStart(id.Base))
	var data strings.Builder
	u, err := l.View().Pack(id.End, &data)
	must(t, err)
	defer u.Region.Release()
	u.Segment.RemoteID = id
	return []byte(data.String()), u.Index()
}

// bucketWith stores segments, each "base-end-owner-group[:fault]", and lists, each "kind/owner/end/segment/...".
func bucketWith(t *testing.T, objects string) bucket.Bucket {
	b := newBucket(t)
	for object := range strings.FieldsSeq(objects) {
		if parts := strings.Split(object, "/"); len(parts) > 1 {
			list := SegmentList{Kind: ListKind(parts[0])}
			_, err := fmt.Sscan(parts[1]+" "+parts[2], &list.Owner, &list.End)
			must(t, err)
			for _, text := range parts[3:] {
				list.Segments = append(list.Segments, idOf(t, text))
			}
			_, err = list.Put(t.Context(), b, Folder("c", origin))
			must(t, err)
			continue
		}
		text, fault, _ := strings.Cut(object, ":")
		id := idOf(t, text)
		log, index := contentOf(t, id)
		switch fault {
		case "truncated":
			log = log[:len(log)-1]
		case "changed":
			index[3]++
		}
		for suffix, data := range map[string][]byte{SuffixLog: log, SuffixIndex: index} {
			if fault != "no"+suffix {
				must(t, b.Put(t.Context(), Name("c", origin, id)+suffix, bucket.BodyOf(data)))
			}
		}
	}
	return b
}

func inspect(t *testing.T, b bucket.Bucket) string { return inspectFor(t, b, Baseline{}) }

func inspectFor(t *testing.T, b bucket.Bucket, backup Baseline) string {
	found, err := Inspect(t.Context(), b, Ownership{Root: "c", Owner: 3}, origin, backup)
	must(t, err)
	var got []string
	for _, s := range found.Segments {
		got = append(got, textOf(s.RemoteID))
	}
	for _, u := range found.Unusable {
		_, suffix, _ := Parse(u.Object)
		got = append(got, map[bool]string{true: "damaged:", false: "half:"}[u.Damaged]+textOf(u.RemoteID)+suffix)
	}
	return strings.Join(got, " ")
}

func TestABackupOfARestoredClusterLacksTheSegmentsThatItsRestoreLeftOut(t *testing.T) {
	b := bucketWith(t, "0-10-1-5 10-20-1-5 adopted/2/10/0-10-1-5")
	for writer, want := range []string{"0-10-1-5 10-20-1-5", "0-10-1-5 10-20-1-5", "0-10-1-5"} {
		if got := inspectFor(t, b, Baseline{Writer: uint32(writer)}); got != want {
			t.Errorf("with a backup of owner %d: got %q, want %q", writer, got, want)
		}
	}
}

func TestAnInspectionHasTheReadableSegmentsOfTheNewestHistory(t *testing.T) {
	for name, one := range map[string]struct{ objects, want string }{
		"two leaders":              {"0-10-1-5 10-15-1-5 10-20-1-5 15-30-1-5", "0-10-1-5 10-20-1-5 15-30-1-5"},
		"a gap":                    {"0-10-1-5 20-30-1-5", "0-10-1-5 20-30-1-5"},
		"half an upload":           {"0-10-1-5 10-20-1-5:no.index", "0-10-1-5 half:10-20-1-5.log"},
		"a truncated log":          {"0-10-1-5:truncated 10-20-1-5", "10-20-1-5 damaged:0-10-1-5.log"},
		"a changed index":          {"0-10-1-5:changed", "damaged:0-10-1-5.index"},
		"an index alone":           {"0-10-1-5:no.log", "damaged:0-10-1-5.index"},
		"others have the records":  {"0-20-1-5:truncated 0-10-1-5 10-20-1-5", "0-10-1-5 10-20-1-5"},
		"the old cluster lived on": {"0-10-1-5 10-20-1-5 20-30-1-5:changed 10-12-2-3", "0-10-1-5 10-12-2-3"},
		"a group was lost":         {"0-10-1-5 10-20-1-5 10-14-1-9", "0-10-1-5 10-14-1-9"},
		"reused and expired":       {"10-20-1-5 adopted/2/10 30-40-2-3", "30-40-2-3"},
		"a restore came too early": {"0-10-1-5 10-20-1-5 adopted/2/10/0-10-1-5", "0-10-1-5 10-20-1-5"},
		"abandoned and replaced":   {"0-10-1-5 10-20-1-5 abandoned/1/0/10-20-1-5 10-12-1-5", "0-10-1-5 10-12-1-5"},
		"abandoned and adopted":    {"10-20-1-5 abandoned/1/0/10-20-1-5 10-12-1-5 adopted/2/20/10-20-1-5 20-30-2-3", "10-20-1-5 20-30-2-3"},
		"adopted in a trial":       {"10-20-1-5 abandoned/1/0/10-20-1-5 10-12-1-5 adopted/2/20/10-20-1-5", "10-12-1-5"},
		"adopted and given up":     {"10-20-1-5 abandoned/1/0/10-20-1-5 10-12-1-5 adopted/2/20/10-20-1-5 adopted/3/12/10-12-1-5 12-14-3-3", "10-12-1-5 12-14-3-3"},
		"abandoned, not replaced":  {"0-10-1-5 10-20-1-5 abandoned/1/0/10-20-1-5", "0-10-1-5 10-20-1-5"},
	} {
		b := bucketWith(t, one.objects)
		if got := inspect(t, b); got != one.want {
			t.Errorf("%s: got %s, want %s", name, got, one.want)
		}
		if topics, err := TopicNames(t.Context(), b, Ownership{Root: "c"}); err != nil || !slices.Equal(topics, []TopicFolder{{Name: "t"}}) {
			t.Errorf("%s: got topics %v, %v", name, topics, err)
		}
	}
}

// expiring removes its oldest segment after each listing.
type expiring struct{ bucket.Bucket }

func (b expiring) List(ctx context.Context, folder string) ([]bucket.Object, error) {
	objects, err := b.Bucket.List(ctx, folder)
	return objects, errors.Join(err, b.Remove(ctx, objects[0].Name), b.Remove(ctx, objects[1].Name))
}

func TestSegmentsThatExpireDuringAnInspectionAreNoFault(t *testing.T) {
	if got := inspect(t, expiring{bucketWith(t, "0-1-1-5 1-2-1-5 2-3-1-5")}); got != "2-3-1-5" {
		t.Errorf("got %s, want the last segment alone", got)
	}
}

func TestOrphansAreNeverInUse(t *testing.T) {
	for name, one := range map[string]struct{ objects, ofTopic, ofNoTopic string }{
		"own uploads":          {"0-10-2-5 0-12-2-5:no.index", "", ""},
		"no adoption recorded": {"0-10-1-5", "", "0-10-1-5"},
		"late":                 {"0-10-1-5 10-20-1-5 adopted/2/10/0-10-1-5", "10-20-1-5", "10-20-1-5"},
		"abandoned":            {"0-10-2-5 10-20-2-5 abandoned/2/0/10-20-2-5", "10-20-2-5", "10-20-2-5"},
		"a later owner":        {"0-10-3-5", "", ""},
	} {
		b, ownership := bucketWith(t, one.objects), Ownership{Root: "c", Owner: 2}
		must(t, b.Put(t.Context(), Folder("c", origin)+"/notes.txt", bucket.BodyOf([]byte("not ours"))))
		if _, err := Orphans(t.Context(), b, ownership, nil); !errors.Is(err, ErrUnsettled) {
			t.Errorf("%s: got %v during a restore", name, err)
		}
		ownership.Settled = true
		for exists, want := range map[bool]string{true: one.ofTopic, false: one.ofNoTopic} {
			orphans, err := Orphans(t.Context(), b, ownership, func([16]byte) bool { return exists })
			must(t, err)
			var got []string
			for _, orphan := range orphans {
				id, _, _ := Parse(orphan.Name)
				got = append(got, textOf(id))
			}
			if strings.Join(slices.Compact(got), " ") != want {
				t.Errorf("%s, the topic exists: %t: got %v, want %s", name, exists, orphans, want)
			}
		}
	}
}

func TestTheFirstListOfAnAdoptionBindsLaterAttempts(t *testing.T) {
	b := bucketWith(t, "adopted/2/10/0-10-1-5")
	got, err := SegmentList{Kind: Adopted, Owner: 2, End: 20}.Put(t.Context(), b, Folder("c", origin))
	const text = "chronik-segments 1\nend 10\n00000000000000000000-00000000000000000010-1-0000000500000000\ncrc32c "
	if err != nil || got.End != 10 || !strings.HasPrefix(string(got.encode()), text) {
		t.Errorf("got %q, %v, want the first list", got.encode(), err)
	}
}

func TestADamagedListAllowsNoRemoval(t *testing.T) {
	b, ownership := bucketWith(t, "0-10-2-5"), Ownership{Root: "c", Owner: 2, Settled: true}
	list := SegmentList{Kind: Abandoned, Owner: 2}
	must(t, b.Put(t.Context(), list.Name(Folder("c", origin)), bucket.BodyOf(list.encode()[:30])))
	inventory, err := ReadInventory(t.Context(), b, ownership, origin)
	must(t, err)
	_, err = Orphans(t.Context(), b, ownership, func([16]byte) bool { return false })
	if owns := inventory.Owns(idOf(t, "0-10-2-5")); owns || !errors.Is(err, errDamagedList) {
		t.Errorf("the segment may be removed: %t; the search for orphans says %v", owns, err)
	}
}

func FuzzSegmentLists(f *testing.F) {
	list := SegmentList{Kind: Adopted, End: 2, Segments: []partitionlog.RemoteID{{End: 2}}}
	f.Add(string(list.encode()))
	f.Add(list.Name("c"))
	f.Fuzz(func(t *testing.T, text string) {
		if list, _ := parseListName(text); list.decode(text) && string(list.encode()) != text {
			t.Errorf("%q is taken for %+v", text, list)
		}
	})
}
