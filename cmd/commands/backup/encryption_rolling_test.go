package backup

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestEncryptionBeginsWhenAllNodesHaveTheKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			if t.Helper(); err != nil {
				t.Fatal(err)
			}
		}
		_, key := newKey(t)
		disk := vfs.NewMem()
		must(vfs.MkdirAllSync(disk, "/bucket"))
		raw, err := bucket.Open(bucket.Options{URL: "/bucket", FS: disk})
		must(err)
		c := testcluster.Start(t, 3, func(n *testcluster.Node) {
			n.Disk, n.Config.DataDir = disk, fmt.Sprint("/data-", n.Config.NodeID)
			n.Config.Remote.URL, n.Config.Remote.BackupInterval = "/bucket", 10*time.Second
		}).StopAtEnd(t)
		for i, n := range c.Nodes {
			time.Sleep(20 * time.Second)
			if owners, err := raw.List(t.Context(), "owners"); err != nil || len(owners) != 1 {
				t.Fatalf("while %d nodes have the key, the owners are %v, %v", i, owners, err)
			}
			must(n.Stop())
			n.Config.Remote.AgeKeyFile, n.Config.Remote.AgeAcceptPlain = key, true
			must(n.Start())
		}
		time.Sleep(time.Minute)
		backups, err := raw.List(t.Context(), "")
		must(err)
		backups = slices.DeleteFunc(backups, func(o bucket.Object) bool { return !strings.Contains(o.Name, "/backups/") })
		for at, want := range map[int]bool{0: false, len(backups) - 1: true} {
			data, err := raw.Read(t.Context(), backups[at].Name, 1<<20)
			if must(err); bytes.HasPrefix(data, []byte("age-encryption.org/")) != want {
				t.Errorf("%s is encrypted: %v", backups[at].Name, !want)
			}
		}
	})
}
