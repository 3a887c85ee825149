package backup

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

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

func TestBackupsKeepPlainChunksUntilThePrefixChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			if t.Helper(); err != nil {
				t.Fatal(err)
			}
		}
		disk := vfs.NewMem()
		must(vfs.MkdirAllSync(disk, "/old"))
		must(vfs.MkdirAllSync(disk, "/new"))
		c := testcluster.Start(t, 1, func(n *testcluster.Node) {
			n.Disk, n.Config.DataDir = disk, "/data"
			n.Config.Remote.URL, n.Config.Remote.BackupInterval = "/old", 10*time.Second
		}).StopAtEnd(t)
		client, n := c.Client(t), c.Nodes[0]
		_, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, nil, "orders")
		must(err)
		must(client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("paid")}).FirstErr())
		time.Sleep(time.Minute)
		for _, url := range []string{"/old", "/new"} {
			must(n.Stop())
			_, n.Config.Remote.AgeKeyFile = newKey(t)
			n.Config.Remote.URL, n.Config.Remote.AgeAcceptPlain = url, url == "/old"
			must(n.Start())
			time.Sleep(2 * time.Minute)
			raw, err := bucket.Open(bucket.Options{URL: url, FS: disk})
			must(err)
			chunks, err := raw.List(t.Context(), "")
			must(err)
			chunks = slices.DeleteFunc(chunks, func(o bucket.Object) bool {
				return !strings.Contains(o.Name, "/orders-")
			})
			if len(chunks) != 1 {
				t.Fatalf("%s has the chunks %v, want one", url, chunks)
			}
			data, err := raw.Read(t.Context(), chunks[0].Name, 1<<20)
			if must(err); bytes.HasPrefix(data, []byte("age-encryption.org/")) != (url == "/new") {
				t.Errorf("the chunk in %s begins with %.20q", url, data)
			}
		}
	})
}
