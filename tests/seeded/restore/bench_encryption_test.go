package restore

import (
	"context"
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/backup"
	"github.com/chronik-go/chronik/cmd/extensions/agebucket"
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
		for step, one := range []command{&backup.Backup{}, &backup.Restore{From: m.folder, Yes: true}} {
			if step > 0 {
				m.cluster.stop()
				must(os.RemoveAll(m.cluster.Nodes[0].Config.DataDir))
				m.startCluster()
			}
			began := time.Now()
			must(m.cluster.run(one, nil))
			took[step] = time.Since(began)
		}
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
