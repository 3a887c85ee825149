package raftactor

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/wal"
)

// Disk is a disk that the node can do without. No method may block.
//
//	the disk     its units
//	is impaired  run, and transfer their leaderships to replicas on better disks
//	is offline   are stopped and offline, and are built again when it is back
//	has failed   the same, but it is not expected back, so the cluster may replace them on this node
type Disk interface {
	Impaired() bool
	Offline() error // not nil either after a failure
	Failure() error
	Fail(error)
}

// ErrDiskFailed is in Stopped.Err if the WAL cannot forget a group because its disk has failed.
var ErrDiskFailed = errors.New("its disk has failed")

// DisksChanged makes the host look at the disks of its units now, and not at its next review.
type DisksChanged struct{}

// diskState is the condition of a Disk. The numbers go over the wire.
type diskState uint8

const (
	diskWorks diskState = iota
	diskImpaired
	diskStalled
	diskFailed
)

func stateOf(disk Disk) diskState {
	switch {
	case disk == nil:
	case disk.Failure() != nil:
		return diskFailed
	case disk.Offline() != nil:
		return diskStalled
	case disk.Impaired():
		return diskImpaired
	}
	return diskWorks
}

// diskOf returns the state of a unit's disk at the last review, so that all units of a disk change together.
func (h *host) diskOf(u *unit) diskState {
	disk := u.spec.Storage.Disk
	if disk == nil {
		return diskWorks
	}
	if _, known := h.disks[disk]; !known {
		h.disks[disk] = stateOf(disk)
	}
	return h.disks[disk]
}

// gradeFor returns group.Config.Grade. To a group, a node is impaired if the disk of its replica there is.
func (h *host) gradeFor(id wal.GroupID) func(node int32) health.Grade {
	monitor, lost := h.config.Health, h.config.Lost
	return func(node int32) health.Grade {
		if lost.isImpaired(id, node) {
			return max(monitor.Grade(node), health.Impaired)
		}
		return monitor.Grade(node)
	}
}

// reviewDisks makes the units follow their disks.
func (h *host) reviewDisks(c *kit.Context) {
	var changed map[Disk]bool
	for disk, before := range h.disks {
		if now := stateOf(disk); now != before {
			if changed == nil {
				changed = map[Disk]bool{}
			}
			h.disks[disk], changed[disk] = now, true
		}
	}
	if changed == nil {
		return
	}
	for _, u := range kit.InOrder(h.units) {
		if changed[u.spec.Storage.Disk] {
			h.followDisk(c, u)
		}
	}
	for token, u := range kit.InOrder(h.removes) {
		if h.diskOf(u) == diskFailed {
			delete(h.removes, token)
			h.forget(u, ErrDiskFailed)
		}
	}
}

func (h *host) followDisk(c *kit.Context, u *unit) {
	switch offline := h.diskOf(u) >= diskStalled; {
	case u.state == Stopping || u.state == Removing:
	case offline:
		if u.state == Running {
			c.Stop(u.address)
		}
		h.awaitDisk(c, u)
	case u.state == Running:
		now := h.config.Lost.get(u.key()).condition
		if now == onProbation { // The next review sets that again if the disk is not the reason.
			now = healthy
		}
		h.publishCondition(u, now)
		u.address.Tell(group.HealthChanged{})
	case u.awaitsDisk && u.gone:
		h.spawn(c, u)
	}
}

// awaitDisk takes a unit offline whose actors have ended or are ending. That counts as no failure of its own.
func (h *host) awaitDisk(c *kit.Context, u *unit) {
	h.becomeFailed(u)
	if u.awaitsDisk = true; u.gone {
		u.state = Waiting
	}
	if err := u.spec.Storage.Disk.Offline(); err != nil {
		u.cause = fmt.Errorf("its disk is offline: %w", err)
	}
	h.takeOffline(c, u)
}

// loseDisk fails the disk of a unit that has lost data, and reports whether the node can do without it.
func (h *host) loseDisk(c *kit.Context, u *unit) bool {
	disk := u.spec.Storage.Disk
	if disk != nil {
		disk.Fail(fmt.Errorf("it is incomplete: %w", u.cause))
		h.reviewDisks(c)
	}
	return disk != nil
}
