package conn_test

import (
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestWakeUpsThatComeLateHideNoRecord: many partitions get records at once. The first wake-up has a fetch
// read all of them; the wake-ups of the others find the next fetch, which asks for what comes after those
// records.
func TestWakeUpsThatComeLateHideNoRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serve(t, vfs.NewMem(), conn.Settings{})
		const partitions = 40
		s.CreateTopic("orders", partitions, nil)
		s.CreateTopic("bell", 1, nil)
		type asked struct {
			partition int32
			partition.Wait
		}
		waits := make(chan asked, 10*partitions)
		for p := range int32(partitions) {
			s.Replica("orders", p).Waiters = s.System.Spawn("late-"+s.Replica("orders", p).Name(), kit.Spec{New: func() kit.Actor {
				return kit.Func(func(c *kit.Context) {
					if m, is := c.Message().(partition.Wait); is {
						waits <- asked{p, m}
					}
				})
			}})
		}
		c := s.dial()
		poll := func(offset int64) (r *kmsg.FetchRequest, correlation int32, registered [partitions]partition.Wait) {
			r = fetchOf(12, "orders", 0, offset)
			for p := int32(1); p < partitions; p++ {
				also(r, offset, p)
			}
			r.MaxWaitMillis = long
			correlation = c.send(r)
			for range partitions {
				one := <-waits
				registered[one.partition] = one.Wait
			}
			return r, correlation, registered
		}
		wake := func(m partition.Wait) { m.ReplyTo.Tell(partition.Woken{Token: m.Token, Offset: m.Offset}) }

		first, correlation, before := poll(0)
		for p := range int32(partitions) {
			s.Append("orders", p, "v")
		}
		wake(before[0])
		c.receive(correlation, first)
		second, correlation, after := poll(1)
		for _, m := range before[1:] {
			wake(m)
		}
		last := fetchOf(12, "bell", 0, 0)
		last.MaxWaitMillis = long
		c.send(last)
		s.waited("bell-0", 1) // so all that came before was heard
		s.Append("orders", partitions-1, "w")
		wake(after[partitions-1])
		got := c.receive(correlation, second).(*kmsg.FetchResponse)
		if len(got.Topics[0].Partitions[partitions-1].RecordBatches) == 0 {
			t.Error("the reply has not the record that came last")
		}
	})
}
