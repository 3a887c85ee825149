package restore

import (
	"context"
	"flag"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/extensions/agebucket"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

const mostEncryptionPercent = 15

var encryptionRounds = flag.Int("rounds", 5, "how often BenchmarkEncryption runs plain and encrypted")

// BenchmarkEncryption backs a topic up and restores it, plain and encrypted in turns, and compares the medians.
// The bucket is a folder, where no network hides the cost.
func BenchmarkEncryption(b *testing.B) {
	keyFile := filepath.Join(b.TempDir(), "key")
	if _, err := agebucket.NewKeyFile(keyFile); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		var seconds [2][2][]float64 // by step, and then plain and encrypted
		for round := range 2 * *encryptionRounds {
			encrypts := (round + round/2) % 2 // Each goes first in every other round.
			for step, took := range backUpAndRestore(b, []string{"", keyFile}[encrypts]) {
				seconds[step][encrypts] = append(seconds[step][encrypts], took.Seconds())
			}
		}
		for step, name := range []string{"backup", "restore"} {
			plain, encrypted := median(seconds[step][0]), median(seconds[step][1])
			percent := 100 * (encrypted/plain - 1)
			b.Logf("seconds of a %s: plain %.2f, encrypted %.2f", name, seconds[step][0], seconds[step][1])
			b.ReportMetric(float64(*topicMiB)/plain, name+"-plain-MiB/s")
			if b.ReportMetric(percent, name+"-%-longer"); percent > mostEncryptionPercent {
				b.Errorf("a %s takes %.1f %% longer, want at most %d", name, percent, mostEncryptionPercent)
			}
		}
	}
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func backUpAndRestore(b *testing.B, keyFile string) (took [2]time.Duration) {
	ctx, cancel := context.WithTimeout(b.Context(), time.Hour)
	defer cancel()
	m := &measurement{
		b: b, ctx: ctx, folder: b.TempDir(), keyFile: keyFile, noise: rand.NewChaCha8([32]byte{}),
		checksums: make([]uint32, *topicMiB<<20/valueBytes),
	}
	err := catch(func() {
		defer func() { m.cluster.stop() }()
		m.startCluster()
		_, err := m.cluster.admin.CreateTopic(ctx, 1, 1, nil, benchTopic)
		must(err)
		m.write(0, 1)
		took[0] = m.timeJob("/admin/backup", nil)
		m.cluster.stop()
		must(os.RemoveAll(m.cluster.Nodes[0].Config.DataDir))
		m.startCluster()
		// Without TakeOver, most of the time would be the wait for heartbeats of the old cluster.
		took[1] = m.timeJob("/admin/restore", admin.Restore{From: m.folder, TakeOver: true})
		m.compare()
		m.cluster.stop()
		must(os.RemoveAll(m.cluster.Nodes[0].Config.DataDir))
		must(os.RemoveAll(m.folder))
	})
	if err != nil {
		b.Fatal(err)
	}
	return took
}

// timeJob polls more often than the commands do, whose pauses would be larger than the difference.
func (m *measurement) timeJob(path string, request any) time.Duration {
	runtime.GC()
	node, result, began := nodeapi.Over(m.cluster, 1), new(any), time.Now()
	job, err := node.Job(m.ctx, http.MethodPost, path, request, result)
	for ; err == nil && job.UnderWay; job, err = node.Job(m.ctx, http.MethodGet, "/admin/jobs/"+job.ID, nil, result) {
		time.Sleep(10 * time.Millisecond)
	}
	must(err)
	return time.Since(began)
}
