package bucket

import (
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/storage/vfs"
)

// The volume goes away before each step of a Put in turn.
func TestNothingIsLeftBeneathAMountPoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for step := 1; ; step++ {
			disk, ctx, left := mountedMem(t), t.Context(), 0
			b := open(t, Options{URL: root, FS: vfs.NewFaulty(disk, func(vfs.Op) error {
				if left--; left == 0 {
					must(t, disk.Rename(root, "/volume"))
					must(t, disk.MkdirAll(root))
				}
				return nil
			})})
			must(t, b.Put(ctx, "owners/1", BodyOf([]byte("ours"))))
			b.RequireMarker("owners/1", []byte("ours"))
			left = step
			err := b.Put(ctx, "a/b/c", BodyOf([]byte("data")))
			if left > 0 {
				must(t, err)
				return
			}
			if _, lost := disk.Stat("/volume/a/b/c"); lost != nil {
				says(t, err, "is it mounted?")
			}
			_, readErr := b.Read(ctx, "a/b/c", 4)
			_, listErr := b.List(ctx, "a")
			for _, err := range []error{readErr, listErr, b.Put(ctx, "d/e", BodyOf(nil)), b.Remove(ctx, "a/b/c")} {
				says(t, err, "is it mounted?")
			}
			names, err := disk.List(root)
			equal(t, names, err, "[]")
		}
	})
}

func TestAnotherVolumeIsNotChanged(t *testing.T) {
	b, ctx := open(t, Options{URL: root, FS: mountedMem(t)}), t.Context()
	must(t, b.Put(ctx, "owners/1", BodyOf([]byte("hers"))))
	b.RequireMarker("owners/1", []byte("ours"))
	says(t, b.Put(ctx, "a", BodyOf(nil)), "not the folder that was claimed")
	says(t, b.Remove(ctx, "owners/1"), "not the folder that was claimed")
	objects, err := b.List(ctx, "")
	equal(t, objects, err, "[{owners/1 4}]")
}
