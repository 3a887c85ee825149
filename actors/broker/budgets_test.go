package broker

import (
	"fmt"
	"io/fs"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/storage/vfs"
)

const gib = 1 << 30

type sizedDisk struct {
	vfs.FS
	bytes int64
}

// Free knows only the root, like the disk of a node that has never run.
func (d sizedDisk) Free(dir string) (vfs.Space, error) {
	if dir != "/" {
		return vfs.Space{}, fs.ErrNotExist
	}
	return vfs.Space{Total: d.bytes}, nil
}

func describeBudgets(m Machine, c config.Config) string {
	o := Options{Machine: m, Config: c}
	o.sizeBudgets()
	o.sizeBudgets() // Start and Spec both do it.
	l, s := o.Config.Limits, o.Config.Storage
	cache := int64(1 << 60)
	if m.Memory > 0 {
		cache = int64(m.Memory) / cachePart
	}
	return fmt.Sprintf("workers %d, requests %s, tails %s, transfers %d+%d at %s, WAL %s/%s, cleaners %d with %s, shards %d",
		l.Workers, l.RequestMemory, config.Size(m.tailBytes(&o.Config, cache)), l.Catchups, o.throttledCatchups,
		l.CatchupRate, s.WALFileBytes, s.CheckpointBytes, o.Config.Log.CompactionThreads, o.Config.Log.CompactionMemory,
		m.shardsPerDisk(&o.Config, sizedDisk{bytes: 1000 * gib}))
}

func TestBudgetsFollowTheMachine(t *testing.T) {
	const small = "transfers 4+4 at 512MiB, WAL 64MiB/256MiB"
	for machine, want := range map[Machine]string{
		{}:              "workers 64, requests 256MiB, tails 256MiB, " + small + ", cleaners 1 with 64MiB, shards 1",
		{1, 256 << 20}:  "workers 64, requests 256MiB, tails 32MiB, " + small + ", cleaners 1 with 64MiB, shards 1",
		{2, 256 * gib}:  "workers 64, requests 256MiB, tails 256MiB, " + small + ", cleaners 1 with 64MiB, shards 1",
		{64, 1 * gib}:   "workers 512, requests 256MiB, tails 128MiB, " + small + ", cleaners 8 with 64MiB, shards 1",
		{8, 19 * gib}:   "workers 64, requests 512MiB, tails 1GiB, transfers 4+4 at 512MiB, WAL 128MiB/512MiB, cleaners 2 with 128MiB, shards 1",
		{16, 19 * gib}:  "workers 128, requests 1GiB, tails 2GiB, transfers 8+4 at 1GiB, WAL 256MiB/1GiB, cleaners 4 with 256MiB, shards 2",
		{32, 38 * gib}:  "workers 256, requests 2GiB, tails 4GiB, transfers 16+4 at 2GiB, WAL 256MiB/1GiB, cleaners 8 with 512MiB, shards 4",
		{96, 400 * gib}: "workers 512, requests 2GiB, tails 4GiB, transfers 16+4 at 2GiB, WAL 256MiB/1GiB, cleaners 8 with 512MiB, shards 4",
	} {
		if got := describeBudgets(machine, config.Default()); got != want {
			t.Errorf("%+v:\n got %s\nwant %s", machine, got, want)
		}
	}
}

// The settings that have a fixed default are set to it, which only their origin tells from no setting.
func TestASettingWinsOverTheMachine(t *testing.T) {
	settings, _, err := config.Load(config.Source{Environ: []string{
		"CHRONIK_LIMITS_WORKERS=20", "CHRONIK_LIMITS_REQUEST_MEMORY=256MiB", "CHRONIK_LIMITS_RAFT_TAIL_MEMORY=9GiB",
		"CHRONIK_LIMITS_CATCHUPS=4", "CHRONIK_LIMITS_CATCHUP_RATE=512MiB", "CHRONIK_STORAGE_WAL_FILE_BYTES=64MiB",
		"CHRONIK_STORAGE_CHECKPOINT_BYTES=256MiB", "CHRONIK_LOG_COMPACTION_THREADS=1",
		"CHRONIK_LOG_COMPACTION_MEMORY=64MiB", "CHRONIK_STORAGE_SHARDS=1",
	}})
	if err != nil {
		t.Fatal(err)
	}
	want := "workers 20, requests 256MiB, tails 9GiB, transfers 4+4 at 512MiB, WAL 64MiB/256MiB, cleaners 1 with 64MiB, shards 1"
	if got := describeBudgets(Machine{32, 38 * gib}, settings); got != want {
		t.Errorf(" got %s\nwant %s", got, want)
	}
}

func TestWALFilesStayBelowAConfiguredCheckpointDistance(t *testing.T) {
	settings := config.Default()
	settings.Storage.CheckpointBytes = 100 << 20
	Machine{32, 38 * gib}.size(&settings)
	if _, err := settings.Complete(); err != nil || settings.Storage.WALFileBytes != 64<<20 {
		t.Errorf("got files of %s, %v", settings.Storage.WALFileBytes, err)
	}
}

func TestShardsFollowTheDisks(t *testing.T) {
	for name, c := range map[string]struct {
		dirs, walDir string
		diskBytes    int64
		want         int
	}{
		"a small disk":       {diskBytes: 63 * gib, want: 1},
		"a disk for the WAL": {walDir: "/wal", diskBytes: 1000 * gib, want: 1},
		"two disks":          {dirs: "/b", diskBytes: 1000 * gib, want: 2},
		"six disks":          {dirs: "/b,/c,/d,/e,/f", diskBytes: 1000 * gib, want: 1},
	} {
		settings := config.Default()
		settings.DataDirs, settings.Storage.WALDir = c.dirs, c.walDir
		if got := (Machine{32, 38 * gib}).shardsPerDisk(&settings, sizedDisk{bytes: c.diskBytes}); got != c.want {
			t.Errorf("%s: got %d shards on each disk, want %d", name, got, c.want)
		}
	}
}

func TestStorageLearnsWhatItsShardsShare(t *testing.T) {
	r := &resources{options: Options{Config: config.Default(), Machine: Machine{32, 40 * gib}, FS: sizedDisk{bytes: 1000 * gib}}}
	r.options.Config.DataDirs, r.options.Config.Storage.SortRate = "/b", 100<<20
	if c := r.storageConfig(); c.MemoryBytes != 40*gib || c.SortRate != 100<<20 || c.Disks != 2 || c.ShardsPerDisk != 2 {
		t.Errorf("got %+v, want 40 GiB, a rate of 100 MiB, and two disks with two shards each", c)
	}
}
