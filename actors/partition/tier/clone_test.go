package tier_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// startClone starts a node on a copy of the disk, in a network of its own and with the same bucket.
func (w *world) startClone(disk *vfs.Mem) *world {
	clone := &world{t: w.t, began: w.began.Add(time.Hour), written: 100}
	clone.Node = testcluster.Start(w.t, 1, clone.configure, func(n *testcluster.Node) {
		n.FS, n.Config.DataDir = vfs.Mount(w.Disk, "/copy", disk), "/copy/data"
	}).StopAtEnd(w.t).Nodes[0]
	clone.client = clone.newClient(kgo.DefaultProduceTopic(topic), kgo.ProducerBatchCompression(kgo.NoCompression()))
	clone.admin = kadm.NewClient(clone.client)
	return clone
}

// removals are the ways in which a client causes removals from the bucket.
var removals = map[string]func(*world){
	"retention": func(clone *world) { must(clone.t, clone.alter("retention.ms", "1")) },
	"deletion": func(clone *world) {
		_, err := clone.admin.DeleteTopic(clone.t.Context(), topic)
		must(clone.t, err)
	},
}

func TestACloneIsRefusedAndRemovesNothingOfItsOriginal(t *testing.T) {
	for name, remove := range removals {
		t.Run(name, func(t *testing.T) {
			tiered(t, func(w *world) {
				disk := w.restartOn(nil)
				w.write(50)
				pass(3 * time.Second)
				used := w.segmentObjects()
				clone := w.startClone(disk)
				clone.write(30)
				pass(2 * time.Second)
				remove(clone)
				pass(3 * grace)
				clone.wantProblem("runs on a copy of the other's data directory")

				must(w.t, w.Stop()) // The clone stays refused.
				pass(3 * grace)
				must(w.t, w.Start())
				pass(3 * grace)
				if lost := without(used, w.objects()); len(lost) > 0 {
					w.t.Fatalf("the bucket has lost %v", lost)
				}
				w.read(0)
			})
		})
	}
}

func TestTheOriginalTakesBackTheSegmentsThatItsCloneHasAbandoned(t *testing.T) {
	tiered(t, func(w *world) {
		disk := w.restartOn(nil)
		w.write(50)
		pass(lag + 3*grace)
		used := w.segmentObjects()
		w.startClone(disk).write(30)
		pass(grace / 2)
		ownership, err := encrypted.Prefix(w.bucket(), func() string { return "" }).ReadOwnership(w.t.Context())
		must(w.t, err)
		orphans, err := archive.Orphans(w.t.Context(), w.bucket(), ownership, func([16]byte) bool { return true })
		must(w.t, err)
		for _, orphan := range orphans {
			if slices.Contains(used, orphan.Name) {
				w.t.Errorf("%s is in use, and counts as an orphan", orphan.Name)
			}
		}
		if got := strings.Join(statusOf(w.t, w.Cluster.Dial, "node-1").Problems, "\n"); strings.Contains(got, "cannot") {
			w.t.Errorf("the original has the problem %q", got)
		}
	})
}

// The original is stopped, so it cannot refuse its clone.
func TestCopiedFilesRemoveNothingUntilAcknowledged(t *testing.T) {
	for name, remove := range removals {
		t.Run(name, func(t *testing.T) {
			tiered(t, func(w *world) {
				w.write(50)
				pass(3 * time.Second)
				copied := w.restartOn(nil)
				copied.Recopy()
				w.restartOn(copied)
				used := w.segmentObjects()
				remove(w)
				pass(4 * grace)
				w.restartOn(nil)
				pass(4 * grace)
				if lost := without(used, w.objects()); len(lost) > 0 || len(used) == 0 {
					w.t.Fatalf("the bucket has lost %v of %v", lost, used)
				}
				w.wantProblem("nothing is removed from the bucket")
				status := statusOf(w.t, w.Cluster.Dial, "node-1")
				w.Config.Admin.APIKey = "the-key-of-this-test"
				w.restartOn(nil)
				w.acknowledge(status.LastLoss())
				pass(4 * grace)
				if lost := without(used, w.objects()); len(lost) != len(used) {
					w.t.Errorf("only %v of %v are removed", lost, used)
				}
			})
		})
	}
}

func (w *world) acknowledge(through uint64) {
	body := strings.NewReader(fmt.Sprintf(`{"through":%d}`, through))
	request, err := http.NewRequest(http.MethodPost, "http://node-1:10001/admin/acknowledge", body)
	must(w.t, err)
	request.Header.Set(admin.APIKeyHeader, w.Config.Admin.APIKey)
	answer, err := (&http.Transport{DialContext: w.Cluster.Dial, DisableKeepAlives: true}).RoundTrip(request)
	must(w.t, err)
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		w.t.Fatal(answer.Status)
	}
}
