package reconciler

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/storage/wal"
)

// The traffic of a partition stays the same when its leader changes, a node restarts or the clock steps.
func TestTrafficIsAveragedOverAllReplicas(t *testing.T) {
	var u usage
	now := time.Unix(0, 0)
	polled := func(after time.Duration, first, second int64) {
		now = now.Add(after)
		u.poll = &poll{began: now, answers: map[int32]*nodeUsage{
			1: {Replicas: map[wal.GroupID]replicaUsage{7: {Bytes: 500, Served: first}}},
			2: {Replicas: map[wal.GroupID]replicaUsage{7: {Bytes: 200, Served: second}}},
		}}
		u.endPoll()
	}
	polled(0, 1e9, 0)
	polled(10*time.Second, 1e9+10_000, 0)
	polled(10*time.Second, 1e9+15_000, 5000)
	polled(10*time.Second, 0, 15_000)
	polled(72*time.Hour, 0, 375_000)
	if load := u.load(7); load.Traffic < 999 || load.Traffic > 1000 || load.Bytes != 500 || u.missing(7, 2) != 300 {
		t.Errorf("got %+v, of which node 2 lacks %d bytes", load, u.missing(7, 2))
	}
	if u.observed != 390*time.Second {
		t.Errorf("observed for %v", u.observed)
	}
}

func TestAReplicaThatIsStillOpeningCountsOnce(t *testing.T) {
	half := placement.Disk{Total: 1000, Free: 500}
	u := usage{poll: &poll{answers: map[int32]*nodeUsage{
		1: {Replicas: map[wal.GroupID]replicaUsage{7: {Bytes: 450}}},
		2: {
			Disk: half, Disks: []diskUsage{{}, {Disk: half}},
			Replicas: map[wal.GroupID]replicaUsage{7: {Opening: true, Disk: 2}},
		},
	}}}
	u.endPoll()
	var node placement.Node
	u.nodes[2].describe(&node, 0)
	if node.Disk.Freeing != 450 || node.Disks[0].Freeing != 0 || node.Disks[1].Freeing != 450 {
		t.Errorf("got %+v, want the 450 bytes to be taken off the other files of the second disk", node)
	}
}

func TestTimeLeftFollowsTheMeasuredRate(t *testing.T) {
	p := progress{}
	for _, step := range []struct{ second, bytes, want int64 }{
		{0, 10_000, 10}, {20, 8000, 80}, {60, 4000, 40}, {120, 4000, -1}, {130, 0, 0}, {140, 2000, 2},
	} {
		if got := p.secondsLeft(1, step.bytes, 1000, time.Unix(step.second, 0)); got != step.want {
			t.Errorf("%+v: got %d", step, got)
		}
	}
}
