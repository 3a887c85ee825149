package bucket

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/storage/vfs"
)

// The power fails before each operation of a Put and a Remove in turn, with many fates for what is not synced.
func TestPowerLossLeavesAnObjectWholeOrAbsent(t *testing.T) { synctest.Test(t, losePower) }

func losePower(t *testing.T) {
	const name = "c/topics/t/0/segment.log"
	ctx, data := t.Context(), bytes.Repeat([]byte("record"), 2000)
	for cut, finished := 0, false; !finished; cut++ {
		disk, left := mountedMem(t), cut
		b := open(t, Options{URL: root, FS: vfs.NewFaulty(disk, func(vfs.Op) error {
			if left--; left < 0 {
				return vfs.ErrInjected
			}
			return nil
		})})
		stored := b.Put(ctx, name, BodyOf(data)) == nil
		removing := stored && left > 0
		removed := removing && b.Remove(ctx, name) == nil
		finished = left > 0
		for seed := range uint64(30) {
			after := open(t, Options{URL: root, FS: disk.CrashClone(rand.New(rand.NewPCG(seed, 0)))})
			got, err := after.Read(ctx, name, 1<<20)
			whole, absent := err == nil && bytes.Equal(got, data), errors.Is(err, ErrMissing)
			if !whole && !absent || absent && stored && !removing || whole && removed {
				t.Fatalf("cut %d, seed %d: stored %t, removed %t, and there are %d bytes, %v", cut, seed, stored, removed, len(got), err)
			}
			if absent {
				must(t, after.Put(ctx, name, BodyOf(data)))
			}
			objects, err := after.List(ctx, "")
			must(t, err)
			for _, object := range objects {
				if object.Name != name && !strings.HasSuffix(object.Name, ".part") {
					t.Fatalf("cut %d, seed %d: %s is left", cut, seed, object.Name)
				}
				must(t, after.Remove(ctx, object.Name))
			}
			folders, err := after.Folders(ctx, "")
			equal(t, folders, err, "[]")
		}
	}
}

func TestAFolderThatIsMissingIsNotMadeAndNotEmpty(t *testing.T) {
	disk, ctx := vfs.NewMem(), t.Context()
	b := open(t, Options{URL: root, FS: disk})
	_, readErr := b.Read(ctx, "a", 1)
	_, listErr := b.List(ctx, "a")
	_, foldersErr := b.Folders(ctx, "")
	for _, err := range []error{b.Put(ctx, "a/b", BodyOf(nil)), b.Remove(ctx, "a"), readErr, listErr, foldersErr} {
		says(t, err, root, "is it mounted?")
	}
	names, err := disk.List("/")
	equal(t, names, err, "[]")
}

func TestFoldersGoWithTheirLastObject(t *testing.T) {
	disk := mountedMem(t)
	b := open(t, Options{URL: root, FS: disk})
	must(t, b.Put(t.Context(), "a/b/c", BodyOf(nil)))
	must(t, b.Remove(t.Context(), "a/b/c"))
	names, err := disk.List(root)
	equal(t, names, err, "[]")
}
