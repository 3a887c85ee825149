package jobs

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

// overwritten is a service without conditional writes, at which another node's write follows each one.
type overwritten struct {
	bucket.Bucket
	later []byte
}

func (o overwritten) Put(ctx context.Context, name string, _ bucket.Body) error {
	return o.Bucket.Put(ctx, name, bucket.BodyOf(o.later))
}

func TestABackupThatAnotherHasReplacedBeginsAgain(t *testing.T) {
	b, err := bucket.Open(bucket.Options{URL: "/", FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	later, err := manifest.Encode(&manifest.Manifest{Time: now.Add(-time.Microsecond)})
	if err != nil {
		t.Fatal(err)
	}
	store := NewStore(archive.NewPrefix(overwritten{b, later}, func() string { return "cluster" }, nil))
	ownership, name := archive.Ownership{Root: "cluster", Owner: 1}, manifest.Name{Owner: 1, Sequence: 1}
	if _, err := store.put(t.Context(), ownership, name, &manifest.Manifest{Time: now}); !errors.Is(err, errOvertaken) {
		t.Errorf("got %v, want %v", err, errOvertaken)
	}
}

func TestTheReferencesOfAReplacedBackupAreReadAgainBeforeItsChunksCanGo(t *testing.T) {
	b, err := bucket.Open(bucket.Options{URL: "/", FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	store := NewStore(archive.NewPrefix(b, func() string { return "cluster" }, nil))
	ownership, m := archive.Ownership{Root: "cluster", Owner: 1}, &manifest.Manifest{Time: time.Now()}
	first, err := store.put(t.Context(), ownership, manifest.Name{Owner: 1, Sequence: 1}, m)
	if err != nil {
		t.Fatal(err)
	}
	store.noteReferences(ownership.Root, first, &manifest.Manifest{Topics: []manifest.Topic{{Covered: true}}})
	if _, err := store.put(t.Context(), ownership, manifest.Name{Owner: 1, Sequence: 2}, m); err != nil {
		t.Fatal(err)
	}
	if got, err := store.referencesOf(t.Context(), ownership.Root, first); err != nil || len(got.topics) > 0 {
		t.Errorf("got %+v, %v, want the references of the backup in the bucket", got, err)
	}
}

// forgetful is a bucket that denies an object once: in a read, or else in a listing.
type forgetful struct {
	bucket.Bucket
	unread, unlisted string
}

func (f *forgetful) Read(ctx context.Context, name string, limit int64) ([]byte, error) {
	if name == f.unread {
		f.unread = ""
		return nil, bucket.ErrMissing
	}
	return f.Bucket.Read(ctx, name, limit)
}

func (f *forgetful) List(ctx context.Context, folder string) ([]bucket.Object, error) {
	objects, err := f.Bucket.List(ctx, folder)
	objects = slices.DeleteFunc(objects, func(o bucket.Object) bool { return o.Name == f.unlisted })
	f.unlisted = ""
	return objects, err
}

func TestOneAnswerDoesNotMakeABackupCountAsGone(t *testing.T) {
	b, err := bucket.Open(bucket.Options{URL: "/", FS: vfs.NewMem()})
	if err != nil {
		t.Fatal(err)
	}
	ctx, faulty, ownership := t.Context(), &forgetful{Bucket: b}, archive.Ownership{Root: "cluster", Owner: 1}
	store := NewStore(archive.NewPrefix(faulty, func() string { return "cluster" }, nil))
	one, err := store.put(ctx, ownership, manifest.Name{Owner: 1, Sequence: 1}, &manifest.Manifest{Time: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	for _, faulty.unlisted = range []string{one.Name, ""} {
		if all, err := store.listTwice(ctx, ownership); err != nil || !slices.Equal(all, []stored{one}) {
			t.Errorf("got %v, %v, want the backup once", all, err)
		}
	}
	faulty.unread = one.Name
	if _, err := store.date(ctx, ownership.Root, []stored{one}); err == nil {
		t.Error("retention has judged a listed backup that it could not read")
	}
	if err := b.Remove(ctx, one.Name); err != nil {
		t.Fatal(err)
	}
	if _, err := store.open(ctx, one); !errors.Is(err, bucket.ErrMissing) {
		t.Errorf("got %v for a backup that is gone", err)
	}
}
