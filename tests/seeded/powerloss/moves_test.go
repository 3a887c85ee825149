package powerloss

import (
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// allDisks are the disks of a seed with several. They lose their power together.
var allDisks = []string{dataDir, "/disk2", "/disk3"}

// hasDisks reports whether the node of a seed has several disks, and moves its replicas between them.
func hasDisks(seed uint64) bool { return seed%3 == 0 }

// move asks for a replica to go to any disk. That may also cancel a move, or give it another destination.
func (d *load) move() {
	log, replica := d.log()
	if replica == nil {
		return
	}
	disk := allDisks[d.incarnation.Random().IntN(len(allDisks))]
	log.disk = ""
	log.requests++
	request := log.requests
	d.incarnation.partitions.Tell(replicamanager.AlterLogDirs{
		Replicas: []replicamanager.LogDir{{Topic: replica.Topic, Partition: replica.Partition, Disk: disk}},
		ReplyTo: kit.AddressFor("client", func(m any) {
			codes := m.(replicamanager.LogDirsAltered).Codes
			if !d.ended && request == log.requests && slices.Equal(codes, []protocol.Code{protocol.None}) {
				log.disk = disk
			}
		}),
	})
}

// checkPlaces waits for the moves. Then each replica is on the disk that was confirmed last, and no other
// shard has anything of it.
func (d *load) checkPlaces() {
	l := d.incarnation
	l.Advance(30 * time.Second)
	directories := map[*shard.Shard][]string{}
	for _, name := range d.names {
		topic := d.topics[name]
		for index, log := range topic.logs {
			replica := l.table.LookupID(topic.id, int32(index))
			if topic.state != present || replica == nil {
				continue
			}
			place := replica.Shard()
			if log.disk != "" && log.disk != place.Disk || place.Surplus {
				d.broken("%s is on %s, and was to move to %q", log.name, place.Path(), log.disk)
			}
			if log.disk != "" {
				d.moved++
			}
			directories[place] = append(directories[place], replica.Name())
			d.checkOnlyIn(place, replica.Group)
		}
	}
	for _, s := range l.shards.All() {
		names, err := l.fs.List(s.Topics())
		unused := slices.DeleteFunc(names, func(name string) bool {
			return slices.Contains(directories[s], name) || strings.HasSuffix(name, "-stray")
		})
		if err != nil || len(unused) > 0 {
			d.broken("%s has the leftovers %v (%v)", s.Path(), unused, err)
		}
	}
}

func (d *load) checkOnlyIn(place *shard.Shard, group wal.GroupID) {
	for _, s := range d.incarnation.shards.All() {
		if s == place {
			continue
		}
		s.WAL.Tell(walactor.Load{Group: group, ReplyTo: kit.AddressFor("inspector", func(m any) {
			if m.(walactor.Loaded).Found {
				d.broken("the WAL of %s still has group %d, which is on %s", s.Path(), group, place.Path())
			}
		})})
	}
	d.incarnation.Run()
}
