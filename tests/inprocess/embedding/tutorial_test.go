package embedding

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestTheSameProgramWorksOnEachOfThreeNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var seen sync.Map
		var billed atomic.Int64
		bill := func(records []broker.Record) {
			for _, record := range records {
				if _, again := seen.LoadOrStore(string(record.Value), true); again {
					t.Errorf("%s was billed twice", record.Value)
				}
				billed.Add(1)
			}
		}
		network := memnet.New()
		for id := 1; id <= 3; id++ {
			p := newProgram(t, network)
			p.kafka = p.system.Root.Spawn(
				application(nodeSettings(id, 3), bill, broker.WithNetwork(network), broker.WithFileSystem(vfs.NewMem())))
			time.Sleep(12 * time.Second) // the first programs wait for the cluster to form
		}
		eventually(t, "600 records are billed", func() bool { return billed.Load() == 600 })
	})
}
