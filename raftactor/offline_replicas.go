package raftactor

import (
	"sync"

	"github.com/chronik-go/chronik/storage/wal"
)

// OfflineReplicas is the set of replicas that are offline on reachable nodes, including this node. The host
// updates it from its own units and from the notices of peers (notice.go); any goroutine may read it. A
// node's entries are dropped when its link goes down, because a restart brings its replicas back. The node
// repeats the notices that still apply when it reconnects.
type OfflineReplicas struct {
	replicas sync.Map // replicaKey → replicaState
	impaired sync.Map // groupOnNode → the id of its replica there, for those on impaired disks
}

type groupOnNode struct {
	group wal.GroupID
	node  int32
}

type replicaKey struct {
	group   wal.GroupID
	replica uint64
}

type replicaState struct {
	node      int32
	condition condition
	disk      diskState
	term      uint64 // the last one that the replica of a peer knew
}

// condition says how far a replica has recovered from a failure. The numbers go over the wire.
type condition uint8

const (
	healthy     condition = iota
	onProbation           // It is online, and should not lead: it has just recovered.
	damaged               // It is online, should not lead, and may need the copies of the others.
	recovering            // It runs, and is offline until it has caught up.
	down
)

// Has reports whether a replica of a group is offline.
func (l *OfflineReplicas) Has(group wal.GroupID, replica uint64) bool {
	return l.get(replicaKey{group, replica}).condition >= recovering
}

// DiskFailed reports whether a replica is offline because its disk has failed.
func (l *OfflineReplicas) DiskFailed(group wal.GroupID, replica uint64) bool {
	return l.get(replicaKey{group, replica}).disk == diskFailed
}

func (l *OfflineReplicas) isImpaired(group wal.GroupID, node int32) bool {
	_, impaired := l.impaired.Load(groupOnNode{group, node})
	return impaired
}

func (l *OfflineReplicas) clear() {
	l.replicas.Clear()
	l.impaired.Clear()
}

func (l *OfflineReplicas) onProbation(group wal.GroupID, replica uint64) bool {
	return l.get(replicaKey{group, replica}).condition >= onProbation
}

func (l *OfflineReplicas) needsRepair(group wal.GroupID, replica uint64) bool {
	return l.get(replicaKey{group, replica}).condition >= damaged
}

func (l *OfflineReplicas) get(key replicaKey) replicaState {
	value, _ := l.replicas.Load(key)
	state, _ := value.(replicaState)
	return state
}

func (l *OfflineReplicas) set(key replicaKey, state replicaState) {
	if before := l.get(key); state.disk == diskImpaired {
		l.impaired.Store(groupOnNode{key.group, state.node}, key.replica)
	} else if before.disk == diskImpaired {
		l.impaired.CompareAndDelete(groupOnNode{key.group, before.node}, key.replica)
	}
	if state.condition == healthy {
		l.replicas.Delete(key)
	} else {
		l.replicas.Store(key, state)
	}
}

// retain drops the entries of a node that are not listed.
func (l *OfflineReplicas) retain(node int32, listed map[replicaKey]bool) {
	for key, state := range l.replicas.Range {
		if state.(replicaState).node == node && !listed[key.(replicaKey)] {
			l.set(key.(replicaKey), replicaState{})
		}
	}
}

// Each calls yield with the group and the id of each offline replica, in no order, until it returns false.
func (l *OfflineReplicas) Each(yield func(wal.GroupID, uint64) bool) {
	l.replicas.Range(func(key, state any) bool {
		found := key.(replicaKey)
		return state.(replicaState).condition < recovering || yield(found.group, found.replica)
	})
}
