package restore

import (
	"context"
	"flag"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/backup"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	benchTopic  = "state"
	valueBytes  = 1024
	changeEvery = 100 // One of so many keys changes between two backups.
	mostPercent = 5   // The second of these backups may upload this share of the topic.
)

var topicMiB = flag.Int("mib", 1024, "the size of the benchmark's topic in MiB")

// BenchmarkCompactedTopic runs in real time, with the node and its bucket in folders of one disk.
func BenchmarkCompactedTopic(b *testing.B) {
	for b.Loop() {
		ctx, cancel := context.WithTimeout(b.Context(), time.Hour)
		m := &measurement{
			b: b, ctx: ctx, folder: b.TempDir(), noise: rand.NewChaCha8([32]byte{}),
			checksums: make([]uint32, *topicMiB<<20/valueBytes),
		}
		err := catch(func() {
			defer func() { m.cluster.stop() }()
			m.run()
		})
		if cancel(); err != nil {
			b.Fatal(err)
		}
	}
}

type measurement struct {
	b         *testing.B
	ctx       context.Context
	folder    string
	keyFile   string
	uploaded  atomic.Int64 // It counts all bytes that are written to the bucket.
	cluster   *cluster
	noise     *rand.ChaCha8
	checksums []uint32 // These are the checksums of the last values, by key.
}

func (m *measurement) run() {
	m.startCluster()
	_, err := m.cluster.admin.CreateTopic(m.ctx, 1, 1, map[string]*string{
		cleanupPolicy: new("compact"), "segment.bytes": new("67108864"), "min.cleanable.dirty.ratio": new("1"),
	}, benchTopic)
	must(err)
	m.write(0, 1)
	m.reportRate("backup-MiB/s", &backup.Backup{})
	m.write(0, changeEvery)
	m.reportShare("%-uploaded-before-compaction")
	last := m.write(changeEvery/2, changeEvery)
	m.compact(int64(last))
	m.reportShare("%-uploaded-after-compaction")
	m.reportRate("verify-MiB/s", &backup.Backup{Action: "verify"})
	m.cluster.stop()
	m.startCluster()
	m.reportRate("restore-MiB/s", &backup.Restore{From: m.folder, Yes: true})
	m.compare()
}

func (m *measurement) startCluster() {
	counting := vfs.NewFaulty(vfs.OS(), func(op vfs.Op) error {
		if op.Kind == vfs.OpWrite && strings.HasPrefix(op.Name, m.folder) {
			m.uploaded.Add(int64(op.Length))
		}
		return nil
	})
	m.cluster = newCluster(m.ctx, 1, func() vfs.FS { return counting }, func(s *config.Config) {
		s.DataDir, s.Remote.URL, s.Remote.AgeKeyFile = m.b.TempDir(), m.folder, m.keyFile
		s.Log.CompactionCheckInterval, s.Log.CompactionRate = time.Second, 1<<30
	})
	m.cluster.start()
}

// write gives random values to evenly spaced keys, and returns the last of these keys.
func (m *measurement) write(first, stride int) (last int) {
	producer := m.cluster.connect(kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer producer.Close()
	var failed kgo.FirstErrPromise
	for key := first; key < len(m.checksums); key += stride {
		value := make([]byte, valueBytes)
		_, _ = m.noise.Read(value) // It never fails.
		m.checksums[key], last = crc32.ChecksumIEEE(value), key
		producer.Produce(m.ctx, &kgo.Record{Topic: benchTopic, Key: fmt.Append(nil, key), Value: value},
			failed.Promise())
	}
	must(failed.Err())
	return last
}

// compact closes the active segment, and waits until compaction has removed the record at an offset. It
// switches compaction off again, so that none runs while a rate is measured.
func (m *measurement) compact(superseded int64) {
	m.cluster.setConfig(benchTopic, "segment.ms", "1000")
	time.Sleep(2 * time.Second)
	m.write(0, len(m.checksums))
	m.cluster.setConfig(benchTopic, "segment.ms", "")
	m.cluster.setConfig(benchTopic, "min.cleanable.dirty.ratio", "0.001")
	retry(func() error {
		records, _, err := m.cluster.fetch(benchTopic, 0, superseded)
		if len(records) > 0 && records[0].Offset == superseded {
			return fmt.Errorf("compaction has not removed offset %d", superseded)
		}
		return err
	})
	m.cluster.setConfig(benchTopic, "min.cleanable.dirty.ratio", "1")
}

func (m *measurement) reportRate(unit string, one command) {
	began := time.Now()
	must(m.cluster.run(one, nil))
	m.b.ReportMetric(float64(*topicMiB)/time.Since(began).Seconds(), unit)
}

func (m *measurement) reportShare(unit string) {
	m.uploaded.Store(0)
	must(m.cluster.run(&backup.Backup{}, nil))
	percent := 100 * float64(m.uploaded.Load()) / float64(*topicMiB<<20)
	if m.b.ReportMetric(percent, unit); percent > mostPercent {
		m.b.Errorf("got %.2f %s, want at most %d", percent, unit, mostPercent)
	}
}

// compare checks the last value of every key.
func (m *measurement) compare() {
	got := make([]uint32, len(m.checksums))
	for offset, end := m.cluster.bounds(benchTopic, 0); offset < end; {
		records, next, err := m.cluster.fetch(benchTopic, 0, offset)
		must(err)
		for _, r := range records {
			key, err := strconv.Atoi(string(r.Key))
			must(err)
			got[key] = crc32.ChecksumIEEE(r.Value)
		}
		offset = next
	}
	if !slices.Equal(got, m.checksums) {
		failf("the restored topic has other values than were written")
	}
}
