package mirror

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

func TestAFormerSourceThatTakesRecordsIsReportedUntilItIsReversed(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		a.kill()
		b.mirror("failover m --yes --no-fence")
		b.write("orders", "c", "d")
		w.must(a.Start())
		time.Sleep(time.Minute)
		b.mirror("status")
		a.write("orders", "stray")
		b.expectProblem("the former source has records of orders that this cluster lacks")
		b.expectReport("the former source has records of orders")
		a.write("orders", "more")
		a.mirror("reverse m --yes --from " + b.seeds())
		b.mirror("status --wait 1m")
	})
}

func TestAFailoverFencesTheSource(t *testing.T) {
	for name, lines := range map[string][]string{
		"at once": {"failover m --yes"},
		"later":   {"failover m --yes --no-fence", "failover m --yes --fence"},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				heal := b.cutFrom(a)
				for _, line := range lines {
					b.mirror(line)
				}
				a.write("orders", "stray")
				b.restart()
				heal()
				time.Sleep(time.Minute)
				a.expectSealed("orders")
				w.must(mentions(a.tryCreate("later"), "POLICY_VIOLATION"))
				b.mirror("status")
				a.expect(savedTopic.FindString(a.mirror("reverse m --yes --from "+b.seeds())), "0:stray")
			})
		})
	}
}

func TestAFailoverFencesATopicWhoseCopyNeverBegan(t *testing.T) {
	run(t, func(w *world) {
		faults := new(kit.Faults)
		a, b := w.start("a", 1), w.start("b", 1, func(n *testcluster.Node) { n.Faults = faults })
		a.create("orders", 1)
		_, err := faults.Add(kit.Fault{Path: "**/group-orders-0", Message: "group.Propose", Do: kit.Drop, Times: -1})
		w.must(err)
		b.mirror("add m --yes --from " + a.seeds())
		time.Sleep(10 * time.Second)
		b.mirror("failover m --yes --as-is")
		faults.Clear()
		time.Sleep(time.Minute)
		a.expectSealed("orders")
	})
}

func TestATopicThatAFormerSourceCreatesBeforeItsFenceIsReported(t *testing.T) {
	for _, ending := range []string{"delete", "reverse"} {
		t.Run(ending, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.pair()
				b.follow(a, "--except local")
				heal := b.cutFrom(a)
				b.mirror("failover m --yes")
				for _, topic := range []string{"empty", "late", "local"} {
					a.create(topic, 1)
				}
				a.write("late", "stray")
				a.write("local", "own")
				heal()
				time.Sleep(time.Minute)
				a.expectSealed("orders")
				b.expectProblem("the former source has records of late, which the mirror has not copied")
				b.expectReport("the former source has records of late")
				if ending == "delete" {
					a.delete("late")
				} else {
					a.mirror("reverse m --yes --from " + b.seeds())
				}
				b.mirror("status --wait 1m")
			})
		})
	}
}

func TestAnOldFenceLeavesASourceAloneThatHasTakenOverAgain(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.mirror("failover m --yes --as-is")
		time.Sleep(time.Minute)
		a.mirror("reverse m --yes --from " + b.seeds())
		a.mirror("status --wait 1m")
		a.mirror("failover m --yes --as-is --no-fence")
		time.Sleep(time.Minute)
		a.write("orders", "c")
		b.write("orders", "stray")
		a.expectProblem("the former source has records of orders")
		b.mirror("status")
	})
}
