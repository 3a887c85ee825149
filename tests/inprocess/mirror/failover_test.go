package mirror

import (
	"bytes"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

func TestASourceThatAnswersIsNotAbandonedUnasked(t *testing.T) {
	for _, c := range []struct{ action, flag string }{
		{"failover", "--as-is"}, {"failover", "--abandon-source"}, {"remove", "--as-is"},
	} {
		t.Run(c.action+c.flag, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				_, err := b.node().ChangeMirror(w.ctx, api.Change{Name: "m", Action: api.Action(c.action)})
				w.must(mentions(err, "the source answers", "`chronik-server mirror promote m`"))
				a.kill()
				time.AfterFunc(2*time.Second, func() { w.must(a.Start()) }) // A restart is no outage.
				b.mirror(b.offered(c.action+" m --yes", c.flag))
				b.write("orders", "c")
				b.expect("orders", "0:a 1:b 2:c")
			})
		})
	}
}

func TestAFailoverProbesASilentSourceOnce(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.cutFrom(a)
		began := time.Now()
		if b.mirror("failover m --yes"); time.Since(began) < 5*time.Second || time.Since(began) > 8*time.Second {
			t.Errorf("the failover has taken %v, want the 5 s of one probe", time.Since(began))
		}
	})
}

func TestWithoutACutOnlyTopicsWithoutTransactionsAreOpened(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.transferred()
		a.create("plain", 1)
		a.write("plain", "p")
		b.follow(a, "--without cuts")
		a.kill()
		b.restart()
		b.refuses("remove m --yes", "has transactions", "mirror remove m --as-is --yes")
		b.mirror("failover m plain --yes")
		b.write("plain", "q")
		b.refuses("failover m --yes", "topic credits has transactions")
		w.must(mentions(b.mirror(b.offered("failover m --yes", "--as-is")), "in some partitions only"))
	})
}

func TestADiscardedDrillHidesNoTransaction(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.transferred()
		b.follow(a, "--without cuts")
		b.mirror("failover m --drill --yes")
		b.write("credits", "drill")
		b.write("debits", "drill")
		b.mirror("discard m --yes")
		a.kill()
		b.restart()
		b.refuses("failover m --yes", "has transactions", "--as-is")
	})
}

func TestWithoutACutAnOfflinePartitionMayHaveTransactions(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 3)
		a.create("orders", 3)
		b.follow(a, "--without cuts --replication-factor 1")
		a.kill()
		w.must(b.Nodes[2].Kill())
		time.Sleep(30 * time.Second)
		b.refuses("failover m --yes", "for transactions: its leader is not available", "--as-is")
	})
}

func TestAnOldCutLeavesTheChoiceToTheOperator(t *testing.T) {
	for flag, want := range map[string]string{"--consistent": "0:first", "--as-is": "0:first 2:second"} {
		t.Run(flag, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.transferred()
				b.follow(a)
				b.awaitCut()
				b.mirror("pause m credits")
				time.Sleep(70 * time.Second)
				a.transfer("second")
				b.expect("debits", "0:first 2:second")
				a.kill()
				b.restart()
				b.refuses("failover m --yes", "more than a minute behind", "to other topics", "can split")
				b.mirror(b.offered("failover m --yes", flag))
				b.expect("debits", want)
			})
		})
	}
}

func TestTheCutOfAnIdleSourceIsNotOld(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.transferred()
		b.follow(a)
		time.Sleep(3 * time.Minute)
		b.mirror("pause m credits")
		time.Sleep(time.Second)
		a.transfer("second")
		b.expect("debits", "0:first 2:second")
		a.kill()
		time.Sleep(3 * time.Minute)
		b.restart()
		b.expect(savedDebits.FindString(b.mirror("failover m --yes")), "0:second")
	})
}

func TestTheAdminAPIRemovesNoRecordThatIsNotSaved(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.splitTransfer(1)
		_, err := b.node().ChangeMirror(w.ctx, api.Change{Name: "m", Action: api.Failover})
		w.must(mentions(err, "beyond the cut", "`chronik-server mirror failover m`", "--as-is"))
		b.expect("debits", "0:first 2:second")
	})
}

func TestMissingPermissionsForAFailoverShowFromTheStart(t *testing.T) {
	run(t, func(w *world) {
		file := filepath.Join(w.t.TempDir(), "credentials.toml")
		w.writeCredentials(file, "a-*", secret)
		a, b := w.startGuarded("a", ""), w.startGuarded("b", file)
		a.create("orders", 1)
		a.write("orders", "a")
		a.setUser("mirror", secret)
		a.allow("mirror", kadm.NewACLs().Topics("*"), kadm.OpRead, kadm.OpDescribeConfigs)
		b.follow(a, "--without acls,groups,users --credentials site")
		w.must(mentions(b.mirror("status"), "no new cut", "lacks ClusterAction", "cannot fence the source"))
		b.expect("orders", "0:a")
		a.allow("mirror", kadm.NewACLs().Topics("*"), kadm.OpAlterConfigs)
		a.allow("mirror", kadm.NewACLs().Clusters(), kadm.OpClusterAction)
		time.Sleep(70 * time.Second)
		w.must(same(b.status().Notes, "[]"))
	})
}

func TestAFailoverThatCannotSaveOffersAWayOn(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.startGuarded("b", "")
		a.create("debits", 1)
		a.create("credits", 1)
		a.transfer("first")
		b.setUser("operator", secret)
		b.follow(a, "--without acls,users")
		b.awaitCut()
		b.mirror("pause m credits")
		time.Sleep(time.Second)
		a.transfer("second")
		b.expect("debits", "0:first 2:second")
		a.kill()
		b.connect(as("operator", secret)) // This user may neither read nor create a topic.
		b.mirror(b.offered("failover m --yes", "--as-is"))
		b.connect(as("root-b", "root"))
		b.write("debits", "third")
		b.expect("debits", "0:first 2:second 4:third")
	})
}

// A node of release 0.5.0 does not fence by default, and may get the request during an upgrade.
func TestAFailoverAsksForItsFence(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.kill()
		b.sent = new(bytes.Buffer)
		b.mirror("failover m --yes")
		w.must(mentions(b.sent, `"fence":true`))
	})
}
