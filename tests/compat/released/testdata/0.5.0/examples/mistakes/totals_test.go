package mistakes

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/chroniktest"
)

func TestTotalsSurviveRebalances(t *testing.T) {
	t.Parallel()
	const partitions = 4
	chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
		amounts, totals := b.Feed("amounts"), new(Totals)
		for _, name := range []string{"first", "second"} {
			b.Go(name, func(p *chroniktest.Process) error { return sumAmounts(p.Context(), p.Client, totals) })
		}
		b.Settle()
		count := int64(len(amounts.Entries())) // The amounts are the numbers from 0 on.
		var all Total
		for end := time.Now().Add(5 * time.Minute); all.Next < count && time.Now().Before(end); time.Sleep(time.Second) {
			all = Total{}
			for partition := range int32(partitions) {
				total := totals.Load(partition)
				all = Total{all.Sum + total.Sum, all.Next + total.Next}
			}
		}
		if want := (Total{count * (count - 1) / 2, count}); all != want {
			t.Errorf("the totals add up to %+v, want %+v", all, want)
		}
	}, chroniktest.Topics(partitions, "amounts"))
}
