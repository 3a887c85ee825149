package conn_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestPiecesArriveWhereverAReplyIsCut fetches small pieces of records among thousands of partitions that have
// none. A reply is written in steps, and the pieces lie at any place of a step, at its end too.
func TestPiecesArriveWhereverAReplyIsCut(t *testing.T) {
	const seed = 3
	t.Logf("seed %d", seed)
	for name, fs := range map[string]vfs.FS{"disk": vfs.OS(), "memory": vfs.NewMem()} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			s := serveTCP(t, fs, conn.Settings{})
			const filled = 12
			s.CreateTopic("orders", filled, nil)
			var want [filled][]byte
			for p := range want {
				want[p] = s.Append("orders", int32(p), string(bytes.Repeat([]byte{byte('a' + p)}, 1+random.IntN(32_000))))
			}
			c := s.dial()
			for range 12 {
				r := fetchOf(11, "orders", filled, 0)
				for quiet := range 5000 + random.IntN(3000) {
					also(r, 0, int32(filled+1+quiet)) // does not exist: 40 bytes, as a quiet partition takes
				}
				for _, p := range random.Perm(filled) {
					also(r, 0, int32(p))
				}
				for _, p := range c.roundTrip(r).(*kmsg.FetchResponse).Topics[0].Partitions {
					if p.Partition < filled && !bytes.Equal(p.RecordBatches, want[p.Partition]) {
						t.Fatalf("partition %d comes with other bytes than its log has", p.Partition)
					}
				}
			}
		})
	}
}
