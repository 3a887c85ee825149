package mirror

import (
	"testing"
	"time"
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
