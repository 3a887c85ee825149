package placement_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

// BenchmarkRound plans for 200 nodes in four racks, with 500,000 partitions of three replicas and uneven sizes.
// It then carries out all moves, and compares their number with the replicas that the node loses or, if it is
// new, with its even share.
func BenchmarkRound(b *testing.B) {
	c, load := newCluster(b, strings.Repeat("abcd", 50)), uneven(rand.New(rand.NewPCG(1, 0)))
	for range 2500 {
		c.create(200, 3, load)
	}
	c.settle()
	steady, onFirst := c.image, float64(c.shares()[1].replicas)
	for _, one := range []struct {
		name   string
		change func()
		fewest float64
	}{
		{"steady", func() {}, 0},
		{"repair", func() { c.down[1] = time.Hour }, onFirst},
		{"drain", func() { c.do(controller.Drain{Broker: 1}) }, onFirst},
		{"join", func() { c.join("a") }, 1_500_000 / 201},
	} {
		b.Run(one.name, func(b *testing.B) {
			c.image, c.copied, c.settings.MovesPerNode = steady, 0, 2*placement.MaxMoves
			clear(c.down)
			one.change()
			in := c.input()
			for b.Loop() {
				placement.Reconcile(in)
			}
			c.settle()
			if b.ReportMetric(float64(c.copied), "moves"); one.fewest > 0 {
				b.ReportMetric(float64(c.copied)/one.fewest, "x-fewest")
				b.ReportMetric(100*c.unevenness(bytesOf), "%-uneven")
			}
		})
	}
}
