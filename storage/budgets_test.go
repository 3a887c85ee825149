package storage

import (
	"testing"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestShardsShareMemoryAndARateOfSorting(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for name, c := range map[string]struct {
		config Config
		want   budgets
	}{
		"unknown memory": {Config{}, budgets{2 * gib, 64 * mib, 128 * mib, 32 * mib, 64 * mib, 0}},
		"little memory":  {Config{MemoryBytes: gib, SortRate: mib}, budgets{gib, 64 * mib, 128 * mib, 32 * mib, 32 * mib, mib}},
		"little memory and many disks": {
			Config{MemoryBytes: gib, Disks: 16, SortRate: mib}, budgets{64 * mib, 4 * mib, 8 * mib, 2 * mib, 2 * mib, mib},
		},
		"unknown memory and many shards": {
			Config{ShardsPerDisk: 16, SortRate: -1}, budgets{128 * mib, 4 * mib, 8 * mib, 2 * mib, 4 * mib, -1},
		},
		"much memory": {
			Config{MemoryBytes: 40 * gib, Disks: 2, ShardsPerDisk: 2, SortRate: 100 * mib},
			budgets{10 * gib, 320 * mib, 128 * mib, 32 * mib, 64 * mib, 50 * mib},
		},
	} {
		if got := c.config.budgets(); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestSurplusShardsWithReplicasShareTheBudgets(t *testing.T) {
	config, logger := Config{FS: vfs.NewMem(), Dir: "/data", NodeID: 1, SortRate: 300}.withDefaults(), zerolog.Nop()
	for _, want := range []int64{300, 100} {
		s := newStorage(config)
		log, err := s.open(&logger)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.config.budgets().sortRate; got != want {
			t.Errorf("got a rate of %d, want %d", got, want)
		}
		list := datadir.Shards{}
		for number, replicas := range []map[uint64]uint64{{7: 1}, nil, {8: 1}} {
			list[string(rune('a'+number))] = datadir.Shard{
				Disk: "/data", Number: number + 1, First: s.dir.Owner(), Replicas: replicas,
			}
		}
		for _, err := range []error{s.dir.SetShards(list), log.Close(), s.unlock(s.dir)} {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}
