package cluster

import (
	"testing"
	"time"
)

func TestAddReplicasDoesNotWaitForBlockedGrowth(t *testing.T) {
	inCluster(t, 3, nil, func(w *world) {
		w.create("blocked", 3, 1)
		w.create("complete", 1, 3)
		w.kill(3)
		time.Sleep(20 * time.Second)
		start := time.Now()
		w.run(1, &addReplicasCommand{Within: time.Hour}).fails("blocked lack replicas", "cannot be added now")
		w.run(1, &addReplicasCommand{Topics: []string{"complete"}, Within: time.Hour}).succeeds("copied")
		if waited := time.Since(start); waited > time.Minute {
			t.Errorf("the commands took %v", waited)
		}
	})
}
