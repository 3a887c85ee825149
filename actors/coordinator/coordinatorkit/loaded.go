package coordinatorkit

import (
	"sync"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// Loaded records which coordinators of a topic have loaded their log. A starting node waits for all of them,
// because lists of groups or transactions are incomplete until then. Loaded is safe for concurrent use.
type Loaded struct{ epochs sync.Map } // partition index → leader epoch in which it was loaded

// Note records that the coordinator of a partition has loaded its log in a leader epoch. It does nothing if l
// is nil.
func (l *Loaded) Note(index int32, epoch protocol.LeaderEpoch) {
	if l != nil {
		l.epochs.Store(index, epoch)
	}
}

// All reports whether every leader among replicas, which are indexed by partition, has been loaded in its
// current leader epoch.
func (l *Loaded) All(replicas []*partition.Replica) bool {
	for index, replica := range replicas {
		if replica == nil {
			continue
		}
		leadership := replica.Leadership()
		if read, _ := l.epochs.Load(int32(index)); leadership.Ready && read != leadership.Epoch {
			return false
		}
	}
	return true
}
