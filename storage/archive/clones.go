package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

// A node that starts on a copy of a data directory has the cluster's id, and so it owns the prefix. That is
// right if the copy replaces the original. If the original still runs, the copy's retention would remove
// segments that the original serves. Only the original can tell these cases apart, by being there:
//
//  1. Each process announces itself with a small object, and removes those that its node had before.
//  2. A process that finds a later announcement of its own node refuses it with another object, but only
//     while it knows a metadata leader. Otherwise its cluster may have replaced it.
//  3. A process that finds its refusal writes and removes nothing until it ends.
//
// No segment is removed within remote.grace of a start, and nodes look more often than that. A refusal is
// explicit, and a process needs no object of its own after its start, so a lost object stops nobody.
//
// An original that is stopped refuses nothing. So files that are known to be copies also wait for an
// operator: see SuspendRemovalsWhile.

const suffixRefused = ".refused"

// ErrClone says that the original of this node still runs. Nothing may be written or removed in the prefix.
var ErrClone = errors.New("is used by an earlier process with the same cluster id and node id")

// ErrSuspended says that no segment, chunk or backup may be removed for now.
var ErrSuspended = errors.New("nothing is removed from the bucket until the reports in the status are " +
	"acknowledged with chronik-server cluster acknowledge")

// process is the state of that protocol.
type process struct {
	node   int32
	unique uint64
	member func() bool
	clones atomic.Int32 // the number of refusals that this process has written

	isSuspended func() bool // may be nil

	busy      chan struct{} // guards the fields below; unlike with a mutex, a wait can be cancelled
	earlier   []string      // the objects of the node at the first listing; nil before it
	announced bool
	refused   bool
}

// RunAs names the node of this process, with a random number that none of its other processes has. member
// reports whether the process is in contact with the metadata quorum. Without RunAs no clones are detected.
// It must be called before p is used.
func (p *Prefix) RunAs(node int32, unique uint64, member func() bool) {
	p.process.member = member
	p.process.node, p.process.unique, p.process.busy = node, unique, make(chan struct{}, 1)
}

// SuspendRemovalsWhile sets the condition of CheckRemovals. It must be called before p is used.
func (p *Prefix) SuspendRemovalsWhile(isSuspended func() bool) { p.process.isSuspended = isSuspended }

// CheckRemovals returns ErrSuspended or nil, and sends no request. It precedes each removal of data.
func (p *Prefix) CheckRemovals() error {
	if p.process.isSuspended != nil && p.process.isSuspended() {
		return ErrSuspended
	}
	return nil
}

// Clones returns how many clones of this node this process has refused.
func (p *Prefix) Clones() int32 { return p.process.clones.Load() }

// checkProcess runs the steps above. Errors: ErrClone, and those of the bucket.
func (p *Prefix) checkProcess(ctx context.Context, ownership Ownership) error {
	s := &p.process
	if s.busy == nil {
		return nil
	}
	select {
	case s.busy <- struct{}{}:
		defer func() { <-s.busy }()
	case <-ctx.Done():
		return ctx.Err()
	}
	folder := fmt.Sprintf("%s/nodes/%d", ownership.Root, s.node)
	objects, err := p.bucket.List(ctx, folder)
	if err != nil {
		return err
	}
	names := make([]string, len(objects))
	for i, object := range objects {
		names[i] = object.Name
	}
	ofOwner := fmt.Sprintf("%s/%d-", folder, ownership.Owner)
	own := fmt.Sprintf("%s%016x", ofOwner, s.unique)
	if s.refused = s.refused || slices.Contains(names, own+suffixRefused); s.refused {
		return fmt.Errorf("%s %w, so one of the two runs on a copy of the other's data directory: give the copy "+
			"another remote.url, or stop the other process and restart this one", p.bucket, ErrClone)
	}
	if s.earlier == nil {
		s.earlier = names
	}
	// A full bucket takes no announcement, and only removals make room. The next call tries again.
	if !s.announced && putIfAbsent(ctx, p.bucket, own, ownership.Cluster+"\n") == nil {
		s.announced = true
		for _, name := range s.earlier {
			_ = p.bucket.Remove(ctx, name) // A bucket may forbid removals, and the object does no harm.
		}
	}
	for _, name := range names {
		isLater := strings.HasPrefix(name, ofOwner) && len(name) == len(own) && !slices.Contains(s.earlier, name)
		if isLater && name != own && !slices.Contains(names, name+suffixRefused) && s.member() {
			if err := putIfAbsent(ctx, p.bucket, name+suffixRefused, ""); err != nil {
				return fmt.Errorf("refuse a copy of node %d that uses the same prefix: %w", s.node, err)
			}
			s.clones.Add(1)
		}
	}
	return nil
}
