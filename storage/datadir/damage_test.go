package datadir

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

var memberFiles = []string{
	"/data/wal/0000000001.wal", "/data/topics/a-0/0.log", "/data/topics/b-0.1-stray/0.log", "/data/notes",
}

// member returns the directory of a node of a cluster of three.
func member(t *testing.T, disk vfs.FS) *Dir {
	d, err := Open(disk, "/data", 1)
	must(t, err)
	must(t, d.JoinCluster("blue"))
	must(t, d.SetAddresses(Addresses{7, map[int32]string{1: "a:1", 2: "b:1", 3: "c:1"}}))
	must(t, d.RecordWALPosition(WALPosition{1, 2, 3}))
	d.Note(2, "other", Mark{4, 5, 6})
	for _, name := range memberFiles {
		must(t, vfs.MkdirAllSync(disk, name[:strings.LastIndex(name, "/")]))
		must(t, vfs.WriteFileSync(disk, name, []byte("old")))
	}
	return d
}

func summaryOf(d *Dir) string {
	addresses, err := d.Addresses()
	summary := fmt.Sprint(d.ID(), d.ClusterID(), d.history.content, addresses, err)
	for _, name := range memberFiles {
		data, _ := vfs.ReadFile(d.folder.fsys, name, 10)
		summary += string(data)
	}
	return summary
}

func TestDamageInASmallFileChangesNothing(t *testing.T) {
	disk := vfs.NewMem()
	want := summaryOf(member(t, disk))
	for _, name := range []string{metaName, metaName + copySuffix, addressesName, historyName, peersName} {
		data, err := vfs.ReadFile(disk, "/data/"+name, textLimit)
		must(t, err)
		variants := [][]byte{nil, make([]byte, len(data))}
		from := len(data) / 2 / slotBytes * slotBytes
		for at := from; at < min(len(data), from+250); at++ {
			variants = append(variants, data[:at])
			for _, bit := range []int{1, at % 8} {
				variants = append(variants, bytes.Clone(data))
				variants[len(variants)-1][at] ^= 1 << bit
			}
		}
		for _, variant := range variants {
			damaged := disk.DurableClone()
			if must(t, damaged.Remove("/data/"+name)); variant != nil {
				must(t, vfs.WriteFileSync(damaged, "/data/"+name, variant))
			}
			d, err := Open(damaged, "/data", 1)
			must(t, err)
			seen := d.Seen(2, "other")
			if got := summaryOf(d); got != want || seen != (Mark{}) && seen != (Mark{4, 5, 6}) {
				t.Fatalf("%s with %q: got %s and %v, want %s", name, variant, got, seen, want)
			}
			must(t, d.RecordWALPosition(WALPosition{2, 3, 4}))
			d.Note(2, "other", Mark{5, 6, 7})
			if d, err = Open(damaged.DurableClone(), "/data", 1); err != nil || len(d.Damage()) > 0 {
				t.Fatalf("%s with %q is not restored: %v", name, variant, err)
			}
		}
	}
}

func TestAnEditorMaySaveTheIdentity(t *testing.T) {
	disk := vfs.NewMem()
	must(t, member(t, disk).Close())
	data, err := vfs.ReadFile(disk, "/data/"+metaName, textLimit)
	must(t, err)
	saved := "\ufeff" + strings.NewReplacer("\n", " \r\n", "=", " = ").Replace(string(data))
	must(t, vfs.WriteFileSync(disk, "/data/"+metaName, []byte(saved)))
	if d, err := Open(disk, "/data", 1); err != nil || len(d.Damage()) > 0 {
		t.Fatalf("got %v, or damage", err)
	}
}

func TestWhatAnOlderReleaseWroteIsProtectedAgain(t *testing.T) {
	for _, cluster := range []string{"blue", "green"} {
		disk, name := vfs.NewMem(), "/data/"+metaName
		d := member(t, disk)
		d.meta.clusterID = cluster
		must(t, vfs.WriteFileSync(disk, name, d.meta.encode()))
		for range 2 {
			must(t, d.Close())
			var err error
			if d, err = Open(disk, "/data", 1); err != nil || d.ClusterID() != cluster {
				t.Fatalf("got %v, or a cluster other than %s", err, cluster)
			}
			data, err := vfs.ReadFile(disk, name, textLimit)
			must(t, err)
			must(t, disk.FlipBit(name, int64(bytes.Index(data, []byte(cluster))), 0))
		}
	}
}

func TestReplacedFilesReturnAfterAnyPowerLoss(t *testing.T) {
	disk, random := vfs.NewMem(), rand.New(rand.NewPCG(1, 1))
	d := member(t, disk)
	want := summaryOf(d)
	d.folder.fsys = vfs.NewFaulty(disk, func(op vfs.Op) error {
		for range 5 {
			reopened, err := Open(disk.CrashClone(random), "/data", 1)
			must(t, err)
			if got := summaryOf(reopened); got != want {
				t.Fatalf("before %v: got %s, want %s", op, got, want)
			}
		}
		return nil
	})
	must(t, d.Replace())
	must(t, vfs.WriteFileSync(d.folder.fsys, memberFiles[0], []byte("new")))
	must(t, d.RecordWALPosition(WALPosition{1, 9, 1}))
	if d.SetInitialVoters([]InitialVoter{{1, d.ID()}}) == nil {
		t.Error("the new directory bootstraps a cluster")
	}
	must(t, d.MaybeUndoReplacement())
}

func TestAnAcceptedReplacementKeepsUnknownFiles(t *testing.T) {
	disk := vfs.NewMem()
	d := member(t, disk)
	must(t, d.Replace())
	must(t, d.SetIncarnation(2))
	must(t, d.Close())
	d, err := Open(disk, "/data", 1)
	must(t, err)
	aside := d.Replaced()
	must(t, disk.MkdirAll("/data/topics"))
	must(t, d.DiscardReplaced())
	for i, name := range append([]string{aside}, memberFiles...) {
		if _, err := disk.Stat(name); (err == nil) != (i > 2) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
