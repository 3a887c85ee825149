package mirror

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

func withRegistry(n *testcluster.Node) { n.Config.Registry.Bind = n.Hostname + ":8081" }

func (c *cluster) registry() *sr.Client {
	client, err := sr.NewClient(sr.URLs("http://"+c.Nodes[0].Config.Registry.Bind), sr.HTTPClient(c.HTTPClient()))
	c.must(err)
	return client
}

// register adds a schema whose name is that of its subject, and returns its id.
func (c *cluster) register(name string) (int, error) {
	schema := sr.Schema{Schema: fmt.Sprintf(`{"type": "fixed", "name": %q, "size": 1}`, name)}
	created, err := c.registry().CreateSchema(c.ctx, name, schema)
	return created.ID, err
}

func (c *cluster) expectSchema(id int, name string) {
	c.t.Helper()
	c.eventually(func() error {
		schema, _ := c.registry().SchemaByID(c.ctx, id) // The check misses it.
		return mentions(schema.Schema, name)
	})
}

func TestSchemasFollowAndNoIDIsGivenOutTwice(t *testing.T) {
	run(t, func(w *world) {
		a, b, used := w.start("a", 1, withRegistry), w.start("b", 1, withRegistry), w.start("used", 1, withRegistry)
		a.create("orders", 1)
		first, err := a.register("first")
		w.must(err)
		_, err = used.register("own")
		w.must(err)
		used.refuses("add m --yes --from "+a.seeds(), "schemas of its own")

		b.follow(a, "orders")
		second, err := a.register("second")
		w.must(err)
		b.expectSchema(first, "first")
		b.expectSchema(second, "second")
		_, err = b.register("refused")
		w.must(mentions(err, "mirror"))
		b.refuses("promote m _schemas --yes", "has to come last")

		heal := b.cutFrom(a)
		lost, err := a.register("lost")
		w.must(err)
		b.mirror("failover m --yes")
		next, err := b.register("next")
		if w.must(err); next <= lost {
			t.Errorf("got the id %d, and the source has given out %d", next, lost)
		}
		heal()
		a.mirror("reverse m --yes --from " + b.seeds())
		a.expectSchema(next, "next")
		a.expectSchema(first, "first")
		a.mirror("promote m --yes")
		last, err := a.register("last")
		if w.must(err); last <= next {
			t.Errorf("got the id %d after %d", last, next)
		}
	})
}

// runJob waits for a job of the admin API.
func (c *cluster) runJob(route string, request any) {
	c.t.Helper()
	job, err := c.node().Job(c.ctx, http.MethodPost, route, request, new(any))
	for ; err == nil && job.UnderWay; time.Sleep(100 * time.Millisecond) {
		job, err = c.node().Job(c.ctx, http.MethodGet, "/admin/jobs/"+job.ID, nil, new(any))
	}
	c.must(err)
}

func TestACopyIsTieredAndBackedUp(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1, func(n *testcluster.Node) {
			w.must(vfs.MkdirAllSync(n.Disk, "/bucket"))
			n.Config.Remote.URL, n.Config.Remote.BackupTopics = "/bucket", "all"
			n.Config.Log.RetentionCheckInterval = time.Second
		})
		a.create("orders", 1, "segment.ms=1000")
		b.follow(a)
		w.must(topics.Configure(w.ctx, b.producer, "orders", "remote.storage.enable", "true"))
		w.must(topics.Configure(w.ctx, b.producer, "orders", "local.retention.ms", "1000"))
		var want []string
		for i := range 5 {
			a.write("orders", "x")
			want = append(want, fmt.Sprint(i, ":x"))
			time.Sleep(5 * time.Second)
		}
		w.eventually(func() error {
			local, err := b.admin.ListLocalLogStartOffsets(w.ctx, "orders")
			if start, _ := local.Lookup("orders", 0); start.Offset < 2 {
				return fmt.Errorf("the local log starts at %d: %v", start.Offset, err)
			}
			return nil
		})
		b.restart()
		b.expect("orders", strings.Join(want, " "))
		b.mirror("status --wait 1m")
		b.mirror("verify m")

		b.runJob("/admin/backup", nil)
		b.runJob("/admin/restore/topics", admin.Restore{Topics: []string{"orders"}, As: "restored"})
		b.mirror("promote m --yes")
		for _, topic := range []string{"orders", "restored"} {
			b.write(topic, "y")
			b.expect(topic, strings.Join(want, " ")+" 5:y")
		}
	})
}

func TestRetentionOfTheStandbyApplies(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1, func(n *testcluster.Node) { n.Config.Log.RetentionCheckInterval = time.Second })
		a.create("orders", 1, "segment.ms=1000", "retention.ms=10000") // The source looks only every five minutes.
		a.write("orders", "a")
		b.follow(a)
		time.Sleep(15 * time.Second)
		b.expect("orders", "")
		b.restart()
		a.write("orders", "b")
		b.expect("orders", "1:b")
		b.mirror("status --wait 1m")
	})
}

func TestCompactionThatIsTurnedOnDuringAPauseIsNoDivergence(t *testing.T) {
	run(t, func(w *world) {
		often := func(n *testcluster.Node) { n.Config.Log.CompactionCheckInterval = time.Second }
		a, b := w.start("a", 1, often), w.start("b", 1)
		a.create("orders", 1)
		a.write("orders", "other=1", "k=1")
		b.follow(a)
		time.Sleep(10 * time.Second)
		b.mirror("pause m")
		time.Sleep(time.Second)
		a.write("orders", "x=1", "k=2", "x=2")
		w.must(topics.Configure(w.ctx, a.producer, "orders", "cleanup.policy", "compact"))
		w.must(topics.Configure(w.ctx, a.producer, "orders", "max.compaction.lag.ms", "1000"))
		a.expect("orders", "0:other=1 3:k=2 4:x=2")
		b.restart()
		b.mirror("resume m")
		w.eventually(func() error { return mentions(listed(b.committed("orders")), "3:k=2 4:x=2") })
		b.mirror("status --wait 1m")
	})
}
