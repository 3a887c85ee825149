package chroniktest

import (
	"context"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/walactor"
)

// disk holds the files of a node across restarts. It includes the page cache, so a killed node loses nothing
// that it has written.
type disk struct {
	vfs.FS
	full   atomic.Bool
	looked atomic.Pointer[chan struct{}] // is signalled when the node checks the free space
	slow   sync.Map                      // maps each *Fault of Broker.SlowDisk to its delay
}

// delaySync delays an fsync of the WAL, until the node is killed at most.
func (n *node) delaySync(op vfs.Op, killed <-chan struct{}) {
	if !testcluster.IsWALSync(op) {
		return
	}
	if n.of.chaos != nil {
		time.Sleep(syncLatency)
	}
	for key, delay := range n.disk.slow.Range {
		fault := key.(*Fault)
		n.harmed.Store(true)
		fault.fire("")
		select {
		case <-time.After(delay.(time.Duration)):
		case <-fault.ended:
		case <-killed:
		}
	}
}

// Free implements vfs.FS.
func (d *disk) Free(name string) (vfs.Space, error) {
	// Load this first, or the signal could confirm a change that the result does not reflect.
	looked := d.looked.Load()
	space, err := d.FS.Free(name)
	if d.full.Load() {
		space.Free = 0
	}
	if looked != nil {
		select {
		case *looked <- struct{}{}:
		default:
		}
	}
	return space, err
}

// fill marks the disk as full or not, and returns when the node has noticed. The janitor checks the free
// space every two seconds and whenever the WAL reports its size, so fill triggers such a report.
func (n *node) fill(full bool) error {
	looked := make(chan struct{}, 1)
	n.disk.full.Store(full)
	n.disk.looked.Store(&looked)
	defer n.disk.looked.Store(nil)
	if n.root().IsZero() {
		return nil
	}
	storage := n.root().Child("storage")
	storage.Child("wal").Tell(walactor.Subscribe{Who: storage.Child("janitor")})
	ctx, cancel := context.WithTimeout(context.Background(), startTime)
	defer cancel()
	select {
	case <-looked:
	case <-n.Failed():
		return fmt.Errorf("node %d has stopped by itself: %w", n.Config.NodeID, n.Failure())
	case <-ctx.Done():
		return fmt.Errorf("node %d does not look at its disk: %w", n.Config.NodeID, ctx.Err())
	}
	// The janitor replies only after it has finished the message during which it checked.
	_, err := ask[janitor.CheckpointsMade](ctx, storage, func(a kit.Address) any {
		return janitor.CheckpointNow{Within: time.Second, ReplyTo: a}
	})
	return err
}

// refuseIfFull fails the operations that need room while the disk is full.
func (d *disk) refuseIfFull(op vfs.Op) error {
	if d.full.Load() && d.grows(op) {
		return &fs.PathError{Op: string(op.Kind), Path: op.Name, Err: syscall.ENOSPC}
	}
	return nil
}

// grows reports whether an operation needs room that a full disk does not have.
func (d *disk) grows(op vfs.Op) bool {
	switch op.Kind {
	case vfs.OpMkdir:
		_, err := d.Stat(op.Name)
		return err != nil
	case vfs.OpWrite, vfs.OpPreallocate:
		info, err := d.Stat(op.Name)
		return err != nil || op.Offset+int64(op.Length) > info.Size
	}
	return false
}
