package raftactor

import (
	"sync"

	"github.com/chronik-go/chronik/storage/wal"
)

// OfflineReplicas is the set of replicas that are offline on reachable nodes, including this node. The host
// updates it from its own units and from the notices of peers (notice.go); any goroutine may read it. A
// node's entries are dropped when its link goes down, because a restart brings its replicas back. The node
// repeats the notices that still apply when it reconnects.
type OfflineReplicas struct{ replicas sync.Map } // offlineReplica → its node

type offlineReplica struct {
	group   wal.GroupID
	replica uint64
}

// Has reports whether a replica of a group is offline.
func (l *OfflineReplicas) Has(group wal.GroupID, replica uint64) bool {
	_, lost := l.replicas.Load(offlineReplica{group, replica})
	return lost
}

func (l *OfflineReplicas) add(node int32, group wal.GroupID, replica uint64) {
	l.replicas.Store(offlineReplica{group, replica}, node)
}

// forget drops the notices of a node.
func (l *OfflineReplicas) forget(node int32) {
	l.replicas.Range(func(one, from any) bool {
		if from == node {
			l.replicas.Delete(one)
		}
		return true
	})
}

// Each calls yield with the group and the id of each offline replica, in no order, until it returns false.
func (l *OfflineReplicas) Each(yield func(wal.GroupID, uint64) bool) {
	l.replicas.Range(func(key, _ any) bool {
		offline := key.(offlineReplica)
		return yield(offline.group, offline.replica)
	})
}
