package exporter

import (
	"reflect"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	groupcore "github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestASampleHasAllPartitionsAndReadsNoDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &slowDisk{FS: vfs.NewMem()}
		w := newWorldOn(t, disk)
		w.CreateTopic("orders", 2, nil)
		w.Append("orders", 0, "a", "b", "c", "d", "e")
		w.Append("orders", 1, "a", "b")
		w.commit(`"readers"`, "orders", 2, 0)
		w.InitShares("share", "orders", 0, 1)
		w.Replica("orders", 0).Core.Tell(groupcore.Propose{Request: partition.WriteShares{
			Group: "share", StateEpoch: 1, Epoch: requesttest.Epoch, Start: -1,
			Batches: []shares.Batch{{First: 3, Last: 4, State: shares.Acknowledged, Deliveries: 1}},
		}})
		listing := new(atomic.Pointer[groupactor.Summary])
		listing.Store(&groupactor.Summary{Group: "share", Type: "share"})
		w.groups.ActivateGroup(listing, kit.AddressFor("share", func(m any) {
			asked := m.(groupactor.ReadOffsets)
			asked.ReplyTo.Tell(groupactor.OffsetsRead{Token: asked.Token, Topics: []string{"orders", "none", "orders"}})
		}), nil)
		synctest.Wait()
		disk.readTime.Store(int64(time.Millisecond))
		began := time.Now()
		want := []GroupLag{
			{`"readers"`, "classic", "Empty", 0, true, []TopicLag{{"orders", 5, 2, 1, true}}},
			{"share", "share", "", 0, true, []TopicLag{{"orders", 4, 1, 1, true}}},
		}
		if got, _ := w.page.Lags(t.Context()); !reflect.DeepEqual(got, want) || time.Since(began) > 0 {
			t.Errorf("got %+v after %v, want %+v at once", got, time.Since(began), want)
		}
	})
}
