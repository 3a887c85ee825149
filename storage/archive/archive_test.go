package archive

import (
	"errors"
	"path"
	"strings"
	"testing"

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

func prefixOf(b bucket.Bucket, cluster string) *Prefix {
	return NewPrefix(b, func() string { return cluster }, nil)
}

func TestAPrefixHasOneOwnerAtATime(t *testing.T) {
	ctx, b := t.Context(), newBucket(t)
	first, second := prefixOf(b, "first"), prefixOf(b, "second")
	want := func(what string, wanted Ownership, wantedErr error) func(Ownership, error) {
		return func(got Ownership, err error) {
			t.Helper()
			if got != wanted || !errors.Is(err, wantedErr) {
				t.Errorf("%s: got %+v, %v, want %+v, %v", what, got, err, wanted, wantedErr)
			}
		}
	}
	want("nothing to take over", Ownership{}, ErrEmpty)(second.TakeOver(ctx))
	want("the first claim", Ownership{"first", 1, "first", true}, nil)(first.Acquire(ctx))
	want("another cluster", Ownership{}, ErrForeign)(second.Acquire(ctx))
	restoring := Ownership{"first", 2, "second", false}
	for range 2 {
		want("a restore", restoring, nil)(second.TakeOver(ctx))
	}
	want("the former owner", Ownership{}, ErrForeign)(first.Acquire(ctx))
	for range 2 {
		must(t, second.Settle(ctx, restoring))
	}
	want("after the restore", Ownership{"first", 2, "second", true}, nil)(second.Acquire(ctx))
	want("one that was too slow", Ownership{}, ErrForeign)(prefixOf(b, "third").writeNextOwner(ctx, Ownership{Root: "first", Owner: 1}))
}

func TestAnEmptyPrefixIsNotAcquiredWhileSegmentsShouldBeThere(t *testing.T) {
	prefix := NewPrefix(newBucket(t), func() string { return "one" }, func() bool { return true })
	if _, err := prefix.Acquire(t.Context()); !errors.Is(err, ErrEmpty) || !strings.Contains(err.Error(), "remote.url") {
		t.Errorf("got %v, want ErrEmpty with what to do", err)
	}
}

func TestAPrefixThatIsClaimedWhileItIsReadIsNotTakenForEmptied(t *testing.T) {
	b := newBucket(t)
	uploadMeanwhile := func() bool {
		_, err := prefixOf(b, "one").Acquire(t.Context())
		return err == nil
	}
	_, err := NewPrefix(b, func() string { return "one" }, uploadMeanwhile).Acquire(t.Context())
	must(t, err)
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

func FuzzNamesAndOwners(f *testing.F) {
	f.Add(formatOwner(Ownership{Root: "a", Cluster: "b"}))
	f.Add(stem(partitionlog.RemoteID{Base: 1, End: 2}) + SuffixLog)
	f.Fuzz(func(t *testing.T, text string) {
		if ownership, ok := parseOwner(text); ok && formatOwner(ownership) != text {
			t.Errorf("%q is taken for %+v", text, ownership)
		}
		if id, suffix, ok := Parse(text); ok && stem(id)+suffix != path.Base(text) {
			t.Errorf("%q is taken for %+v", text, id)
		}
		parseTopicFolder(text)
	})
}
