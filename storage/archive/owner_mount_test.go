package archive

import (
	"errors"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestAnEmptyMountPointIsNotAcquired(t *testing.T) {
	disk, ctx := vfs.NewMem(), t.Context()
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	start := func(url, record string) *Prefix {
		b, err := bucket.Open(bucket.Options{URL: url, FS: disk})
		check(err, disk.MkdirAll(url))
		prefix := NewPrefix(b, func() string { return "one" }, nil)
		prefix.RecordOwnershipIn(disk, record)
		return prefix
	}
	acquire := func(p *Prefix) error { _, err := p.Acquire(ctx); return err }
	leader, follower := start("/bucket", "/leader"), start("/bucket", "/follower")
	check(acquire(leader))
	_, err := follower.ReadOwnership(ctx)
	check(err, disk.Rename("/bucket", "/volume"), disk.MkdirAll("/bucket"))

	for i, prefix := range []*Prefix{leader, follower, start("/bucket", "/leader"), start("/bucket", "/follower")} {
		if err := acquire(prefix); !errors.Is(err, ErrEmpty) {
			t.Errorf("place %d: got %v, want ErrEmpty", i, err)
		}
	}
	if follower.Bucket().Put(ctx, "one/a", bucket.BodyOf(nil)) == nil {
		t.Error("an object was stored without the volume")
	}
	if names, err := disk.List("/bucket"); err != nil || len(names) > 0 {
		t.Fatalf("beneath the mount point: %v, %v", names, err)
	}
	check(acquire(start("/another-url", "/leader")))

	check(disk.MkdirAll("/bucket/owners"), vfs.WriteFileSync(disk, "/bucket/owners/reclaim", nil))
	check(acquire(leader), follower.Bucket().Put(ctx, "one/a", bucket.BodyOf(nil)))
	if names, err := disk.List("/bucket/owners"); !slices.Equal(names, []string{"0000000001"}) {
		t.Errorf("the owners after the operator's consent: %v, %v", names, err)
	}
}
