package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/group"
)

// coreWork counts the messages that the Raft cores of a topic handle, by their kind.
type coreWork map[string]int

func (k coreWork) count(message any) {
	step, is := message.(group.Step)
	if !is {
		k[fmt.Sprintf("%T", message)]++
	}
	for _, m := range step.Messages {
		k[m.GetType().String()]++
	}
}

// busy lets a writer for each of 6 partitions pause after each batch, and returns the work of some seconds.
func busy(t *testing.T, replicas int16, pause time.Duration) coreWork {
	work := coreWork{}
	scripted(t, 1, []topic{{"busy", 6, replicas}}, func(w *world) {
		w.form()
		load := w.startWriters()
		load.setPause(pause)
		w.pass(max(time.Second, 2*pause))
		w.observe = func(message any) {
			if strings.HasPrefix(w.receiver.Name(), "group-busy") {
				work.count(message)
			}
		}
		w.pass(max(time.Second/2, 50*pause))
		w.observe = nil
		w.stopWriters(load)
	})
	return work
}

// A small batch needs 8 messages: the proposal, the answer of the WAL on each of three replicas, and two
// appends with their acknowledgements. Each follower gets a Commit as well, unless the group commits very often.
// A leader that is idle after a batch gets one Tick, to release the memory of the request.
func TestMessagesOfCoresForABatch(t *testing.T) {
	for _, test := range []struct {
		replicas        int16
		pause           time.Duration
		messages, ticks float64
	}{
		{3, 0, 9, 0},
		{3, 50 * time.Millisecond, 10, 0},
		{3, 300 * time.Millisecond, 10, 0},
		{3, time.Second, 11, 1},
		{2, 50 * time.Millisecond, 8, 0},
	} {
		work, all := busy(t, test.replicas, test.pause), 0
		for _, n := range work {
			all += n
		}
		const slack = 1.02 // for batches at the edges of the watched time, and for checkpoints
		batches := float64(work["group.Propose"])
		report := t.Logf
		if batches < 250 || float64(all) > slack*test.messages*batches ||
			float64(work["group.Tick"]) > slack*test.ticks*batches || work[raftpb.MsgHeartbeat.String()] > 0 {
			report = t.Errorf
		}
		report("%+v, and no heartbeat: got %.2f messages for a batch: %v", test, float64(all)/batches, work)
	}
}
