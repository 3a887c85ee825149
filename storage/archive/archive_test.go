package archive

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newBucket(t testing.TB) bucket.Bucket {
	fs := vfs.NewMem()
	must(t, vfs.MkdirAllSync(fs, "/bucket"))
	b, err := bucket.Open(bucket.Options{URL: "/bucket", FS: fs})
	must(t, err)
	return b
}

func placeOf(b bucket.Bucket, cluster string) *Place {
	return NewPlace(b, func() string { return cluster }, nil)
}

func TestAPrefixHasOneOwnerAtATime(t *testing.T) {
	ctx, b := t.Context(), newBucket(t)
	first, second := placeOf(b, "first"), placeOf(b, "second")
	want := func(what string, wanted Claim, wantedErr error) func(Claim, error) {
		return func(got Claim, err error) {
			t.Helper()
			if got != wanted || !errors.Is(err, wantedErr) {
				t.Errorf("%s: got %+v, %v, want %+v, %v", what, got, err, wanted, wantedErr)
			}
		}
	}
	want("nothing to take over", Claim{}, ErrEmpty)(second.TakeOver(ctx))
	want("the first claim", Claim{"first", 1, "first", true}, nil)(first.Claim(ctx))
	want("another cluster", Claim{}, ErrForeign)(second.Claim(ctx))
	restoring := Claim{"first", 2, "second", false}
	for range 2 {
		want("a restore", restoring, nil)(second.TakeOver(ctx))
	}
	want("the former owner", Claim{}, ErrForeign)(first.Claim(ctx))
	for range 2 {
		must(t, second.Settle(ctx, restoring))
	}
	want("after the restore", Claim{"first", 2, "second", true}, nil)(second.Claim(ctx))
	want("one that was too slow", Claim{}, ErrForeign)(placeOf(b, "third").succeed(ctx, Claim{Root: "first", Owner: 1}))
}

func TestAnEmptyPrefixIsNotClaimedWhileSegmentsShouldBeThere(t *testing.T) {
	place := NewPlace(newBucket(t), func() string { return "one" }, func() bool { return true })
	if _, err := place.Claim(t.Context()); !errors.Is(err, ErrEmpty) || !strings.Contains(err.Error(), "remote.url") {
		t.Errorf("got %v, want ErrEmpty with what to do", err)
	}
}

func TestNamesTellWhatAnObjectIs(t *testing.T) {
	origin := partitionlog.Origin{Topic: "my-topic", TopicID: [16]byte{0xfb, 0xef, 15: 1}, Partition: 3}
	id := partitionlog.RemoteID{Base: 100, End: 250, Owner: 2, Group: 17, Unique: 0xabcdef01}
	name := Name("cluster", origin, id)
	if want := "cluster/topics/my-topic---8AAAAAAAAAAAAAAAAAAQ/3/00000000000000000100-00000000000000000250-2-00000011abcdef01"; name != want {
		t.Fatalf("got %s, want %s", name, want)
	}
	for suffix, ours := range map[string]bool{".log": true, ".index": true, ".log.1f.part": true, ".log.bak": false, "": false, "x.log": false} {
		if got, _, ok := Parse(name + suffix); ok != ours || ok && got != id {
			t.Errorf("%q: got %+v, %t", suffix, got, ok)
		}
	}
	for _, topic := range []string{"my-topic", strings.Repeat("x", 249)} {
		folder := FolderOfTopic("cluster", topic, origin.TopicID)
		got, id, ok := parseTopicFolder(path.Base(folder))
		if !ok || id != origin.TopicID || FolderOfTopic("cluster", got, id) != folder || len(path.Base(folder)) > 255 {
			t.Errorf("got %s, %v, %t of %s", got, id, ok, folder)
		}
	}
}

func TestAChainHasTheNewestHistory(t *testing.T) {
	for name, one := range map[string]struct{ objects, want string }{ // base-end-owner-group; with ! it has no index
		"in a row":                 {"10-20-1-5 0-10-1-5", "0-10-1-5 10-20-1-5"},
		"two leaders":              {"0-10-1-5 10-15-1-5 10-20-1-5 15-30-1-5", "0-10-1-5 10-20-1-5 15-30-1-5"},
		"half an upload":           {"0-10-1-5 10-20-1-5!", "0-10-1-5"},
		"a gap":                    {"0-10-1-5 20-30-1-5", "0-10-1-5 20-30-1-5"},
		"the old cluster lived on": {"0-10-1-5 10-20-1-5 20-30-1-5 10-12-2-3", "0-10-1-5 10-12-2-3"},
		"a group was lost":         {"0-10-1-5 10-20-1-5 10-14-1-9", "0-10-1-5 10-14-1-9"},
	} {
		b, claim, origin := newBucket(t), Claim{Root: "c"}, partitionlog.Origin{Topic: "t", Partition: 2}
		for object := range strings.FieldsSeq(one.objects) {
			var base, end int64
			var id partitionlog.RemoteID
			_, err := fmt.Sscanf(object, "%d-%d-%d-%d", &base, &end, &id.Owner, &id.Group)
			must(t, err)
			id.Base, id.End = protocol.Offset(base), protocol.Offset(end)
			must(t, b.Put(t.Context(), Name("c", origin, id)+SuffixLog, bucket.BodyOf([]byte{1})))
			if !strings.HasSuffix(object, "!") {
				must(t, b.Put(t.Context(), Name("c", origin, id)+SuffixIndex, bucket.BodyOf([]byte{1})))
			}
		}
		chain, err := Chain(t.Context(), b, claim, "t", origin.TopicID, 2)
		must(t, err)
		var got []string
		for _, found := range chain {
			got = append(got, fmt.Sprintf("%d-%d-%d-%d", found.Base, found.End, found.Owner, found.Group))
		}
		if strings.Join(got, " ") != one.want {
			t.Errorf("%s: got %v, want %s", name, got, one.want)
		}
		if topics, err := TopicNames(t.Context(), b, claim); err != nil || !slices.Equal(topics, []TopicFolder{{Name: "t"}}) {
			t.Errorf("%s: got topics %v, %v", name, topics, err)
		}
	}
}

func FuzzNamesAndOwners(f *testing.F) {
	f.Add(formatOwner(Claim{Root: "a", Cluster: "b"}))
	f.Add(stem(partitionlog.RemoteID{Base: 1, End: 2}) + SuffixLog)
	f.Fuzz(func(t *testing.T, text string) {
		if claim, ok := parseOwner(text); ok && formatOwner(claim) != text {
			t.Errorf("%q is taken for %+v", text, claim)
		}
		if id, suffix, ok := Parse(text); ok && stem(id)+suffix != path.Base(text) {
			t.Errorf("%q is taken for %+v", text, id)
		}
		parseTopicFolder(text)
	})
}
