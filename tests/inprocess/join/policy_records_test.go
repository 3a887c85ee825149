package join

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/storage/vfs"
)

const month = 30 * 24 * time.Hour

var forEver = file{"log.retention_time": "unlimited"}

func TestPolicyKeepsRecordsUntilTheLastFileGivesThemUp(t *testing.T) {
	inWorld(t, func(w *world) {
		lines := forEver.With(asPeers(3))
		members := w.serveFiles(lines, lines, lines)
		w.createAt("node-1:9092", "orders", nil)
		client := w.producerAt("node-1:9092")
		defer client.Close()
		w.must(writeOrders(client, 100, month))
		joiner := w.serveFiles(file{})[3]
		members[0].change("rebalance", admin.Rebalance{})
		joiner.leads(client, true)
		for _, n := range members {
			w.hasOrders(client, 800)
			n.restartWith(lines, file{"log.retention_time": "1d"})
			n.leads(client, true)
		}
		w.hasOrders(client, 0)
	})
}

func TestPolicyOfASingleNodeOutlivesItsFile(t *testing.T) {
	inWorld(t, func(w *world) {
		standalone := file{"bind.raft": "", "peer_secret": ""}
		n := w.serveFiles(standalone.With(forEver, withLogins, withACLs))[0]
		w.createAt("node-1:9093", "orders", nil, loginAs("admin"))
		client := w.producerAt("node-1:9093", loginAs("admin"))
		defer client.Close()
		w.must(writeOrders(client, 1, month))
		stop(n)
		for range 2 {
			n.reads(standalone, file{"bind.kafka": "", "admin.api_key": ""}).fails("name = 'clients'")
		}
		n.restartWith(standalone, withPlaintext)
		w.createAt("node-1:9092", "anonymous", kerr.TopicAuthorizationFailed)
		n.restartWith(standalone, withLogins, withACLs)
		w.hasOrders(client, 8)
	})
}

func TestPolicyExpiresOffsetsOnANodeThatInheritsTheRetention(t *testing.T) {
	inWorld(t, func(w *world) {
		all := w.serveFiles(file{"groups.offsets_retention": "1m", "groups.offsets_partitions": "4"}, nil)
		w.createAt("node-1:9092", "orders", nil)
		all[0].seesInSync(image.OffsetsTopic, 2)
		client := kadm.NewClient(all[0].client())
		defer client.Close()
		group := "billing"
		w.until("node 2 coordinates a group", func() error {
			group += "s"
			if found := client.FindGroupCoordinators(w.Context(), group)[group]; found.NodeID != 2 {
				return fmt.Errorf("got %+v", found)
			}
			return nil
		})
		var offsets kadm.Offsets
		offsets.AddOffset("orders", 0, 0, -1)
		w.must(client.CommitAllOffsets(w.Context(), group, offsets))
		for _, want := range []int{1, 0} {
			time.Sleep(40 * time.Second)
			got, err := client.FetchOffsets(w.Context(), group)
			if err != nil && !errors.Is(err, kerr.GroupIDNotFound) || len(got["orders"]) != want {
				w.Fatalf("got %v (%v), want %d offsets", got, err, want)
			}
		}
	})
}

func (n *node) mounts(bucket vfs.FS) *node {
	n.FS = vfs.Mount(n.Disk, "/bucket", bucket)
	return n
}

func TestPolicyNeedsTheBucketOfTheCluster(t *testing.T) {
	inWorld(t, func(w *world) {
		bucket, lines := vfs.NewMem(), file{"remote.url": "/bucket", "remote.backup_interval": "10s"}
		first := w.next(lines).mounts(bucket)
		serve(first, w.next(lines).mounts(bucket))
		w.createAt("node-1:9092", "early", nil)
		w.until("the first backup", func() error {
			if status, err := first.status(); status.Backup == nil || status.Backup.Name == "" {
				return fmt.Errorf("problems %q (%v)", status.Problems, err)
			}
			return nil
		})
		time.Sleep(20 * time.Second) // The members look at the bucket again, and find that the cluster owns it.
		third := w.next()
		third.fails("remote.url = ")
		third.reads(lines).mounts(vfs.NewMem()).fails("not the bucket that the other nodes use")
		third.mounts(bucket).restartWith(lines)
		w.createAt("node-1:9092", "orders", nil)
		client := first.client()
		defer client.Close()
		third.leads(client, true)

		third.mounts(vfs.NewMem()).restartWith(lines)
		first.reportsProblem("has no access to the bucket")
		time.Sleep(balanceRounds)
		third.leads(client, false)
		third.mounts(bucket).restartWith(lines)
		third.leads(client, true)
	})
}
