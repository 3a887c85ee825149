package mover

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Leftover is what a shard may have of a partition whose replica does not run there.
type Leftover struct {
	Shard     *shard.Shard
	Name      string // of the partition's directory
	TopicID   image.TopicID
	Partition int32
	Groups    []wal.GroupID     // in the shard's WAL
	Log       *partitionlog.Log // if this process has had it open
	Partial   bool              // it is only an unfinished copy
	Failures  int               // of its removal
}

// RemovalSpec returns a mover that removes the files of a leftover, and stops when it has set the Outcome. It
// first waits for one walactor.Appended for each group, whose tombstones the caller writes. So no WAL has a
// group without its files.
func RemovalSpec(leftover Leftover, options *partition.Options, progress *Progress) kit.Spec {
	return specOf(options, func() kit.Actor {
		return &remover{leftover: leftover, options: options, progress: progress, missing: len(leftover.Groups)}
	})
}

type remover struct {
	leftover Leftover
	options  *partition.Options
	progress *Progress
	missing  int // replies
}

// Receive implements kit.Actor.
func (a *remover) Receive(c *kit.Context) {
	var err error
	switch m := c.Message().(type) {
	case kit.Started:
	case walactor.Appended:
		a.missing, err = a.missing-1, m.Err
	default:
		return
	}
	if a.progress.Outcome() != nil || err == nil && a.missing > 0 {
		return
	}
	if l := &a.leftover; err == nil {
		err = a.options.RemoveLeftover(l.Name, l.TopicID, l.Log)
	}
	a.progress.outcome.Store(&Outcome{Err: err})
	c.Stop(c.Self())
}
