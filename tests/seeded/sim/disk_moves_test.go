package sim

import (
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// movesBetweenDisks is a key of world.exposure.
const movesBetweenDisks = "replicas that moved to another disk"

// beginMoves has an operator move replicas between the disks of the nodes, and drain disks, while the nemesis
// strikes. Sometimes the power fails in the middle of that.
func (n *nemesis) beginMoves() {
	w := n.world
	n.later(time.Second, 8*time.Second, func() {
		disks, random := append([]string{"/data"}, furtherDisks...), w.scheduler.random
		operator, disk := &caller{world: w, name: "operator"}, disks[random.IntN(len(disks))]
		for _, target := range n.shuffled()[:1+random.IntN(len(w.cluster))] {
			request := w.moveRequest(disk)
			if w.scheduler.chance(0.2) {
				drained := [2]string{kafkaconfig.DrainedLogDirs, []string{disk, ""}[random.IntN(2)]}
				request = alterConfigs(kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(target.id)), drained)
			}
			w.log("node %d gets a %T for %s", target.id, request, disk)
			operator.request(target.id, request, func(kmsg.Response, error) {})
		}
		if w.scheduler.chance(0.1) {
			n.crashInWrite()
		}
		n.beginMoves()
	})
}

// moveRequest names a third of all partitions, including internal ones.
func (w *world) moveRequest(disk string) kmsg.Request {
	dir := kmsg.AlterReplicaLogDirsRequestDir{Dir: disk}
	for topic := range w.image.Topics() {
		wanted := kmsg.AlterReplicaLogDirsRequestDirTopic{Topic: topic.Name}
		for _, p := range topic.Partitions {
			if w.scheduler.chance(1.0 / 3) {
				wanted.Partitions = append(wanted.Partitions, p.Index)
			}
		}
		dir.Topics = append(dir.Topics, wanted)
	}
	return &kmsg.AlterReplicaLogDirsRequest{Version: 2, Dirs: []kmsg.AlterReplicaLogDirsRequestDir{dir}}
}

// directoriesOf returns the shards of a node that have a directory of a partition, or an unfinished copy.
func (n *node) directoriesOf(place history.Place) (shards []string) {
	if n.world.options.shards == 0 {
		return nil
	}
	for _, dir := range n.world.options.shardDirs() {
		names, _ := n.disk.files().List(dir + "/topics")
		for _, name := range names {
			if strings.TrimSuffix(name, ".1-future") == nameOf(place) {
				shards = append(shards, dir)
				break
			}
		}
	}
	return shards
}
