package broker

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
)

// BenchmarkRegistryLoad measures the time from a ready broker to a registry that has read 100,000 versions,
// each from a batch of its own.
func BenchmarkRegistryLoad(b *testing.B) {
	const versions, inFlight = 100_000, 200
	must := func(err error) {
		if b.Helper(); err != nil {
			b.Fatal(err)
		}
	}
	cpu := func() time.Duration {
		var usage syscall.Rusage
		must(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	options := optionsFor(disk{vfs.OS(), b.TempDir()}, memnet.New(), "a")
	WithTopic(registry.Topic, 1, "cleanup.policy=compact")(&options)
	running, err := Start(b.Context(), options)
	must(err)
	results := make(chan error, inFlight)
	replyTo := kit.AddressFor("results", func(m any) { results <- m.(group.Proposed).Err })
	for first := 1; first <= versions; first += inFlight {
		for id := first; id < first+inFlight; id++ {
			r := registryRecord(fmt.Sprint("subject", id), id)
			one := partition.Append{Batch: batch.Build(batch.Options{}, batch.Record{Key: r.Key, Value: r.Value})}
			running.Broker().Child(nameRaft).Child("group-_schemas-0").Tell(group.Propose{Request: one, ReplyTo: replyTo})
		}
		for range inFlight {
			must(<-results)
		}
	}
	options.Config.Registry.Bind = config.On
	var used time.Duration
	for b.Loop() {
		b.StopTimer()
		must(running.Stop(b.Context()))
		running, err = Start(b.Context(), options)
		must(err)
		b.StartTimer()
		before := cpu()
		loaded, err := registry.NewStore(running.System(), running.Broker().Child(nameRegistry)).Sync(b.Context())
		used += cpu() - before
		if must(err); loaded.Counts().Versions != versions {
			b.Fatalf("got %+v", loaded.Counts())
		}
	}
	b.ReportMetric(float64(used.Milliseconds())/float64(b.N), "cpu-ms/op")
	must(running.Stop(b.Context()))
}
