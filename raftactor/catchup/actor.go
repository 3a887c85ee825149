package catchup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
)

// Open opens a snapshot of a group on another node, for a state machine that holds the state have. It may
// block on the network.
type Open func(
	ctx context.Context, node int32, group wal.GroupID, have []byte,
) (applier.SnapshotSource, error)

// Pull is the non-blocking form of Open. It calls arrived for each chunk that Stream.More has requested. It
// calls ended with nil after the last chunk, or with the error that ended the transfer.
type Pull func(
	node int32, group wal.GroupID, have []byte, arrived func([]byte), ended func(error),
) applier.Stream

// Config has the settings of the actor.
type Config struct {
	Group     wal.GroupID
	From      int32 // the node that sends the snapshot
	Open      Open
	Pull      Pull // instead of Open, if it is not nil
	Applier   kit.Address
	Janitor   kit.Address // takes janitor.Copied
	Admission kit.Address // owner of the node's AdmissionQueue; gets Enter and Leave
	MinIndex  uint64      // an older snapshot is refused
	Recopy    bool        // the chunks are for the copy of an applier.Recopier
	Local     bool        // that copy is continued from the machine itself, without a stream
}

// Done tells the parent the outcome of the transfer. If Err is nil, the state machine is durably at Index.
type Done struct {
	Index, Term uint64
	ConfState   []byte
	Machine     []byte
	Err         error
	BrokeOff    bool   // the stream failed after it had begun
	Recopy      bool   // as in Config
	Position    uint64 // of a recopy before this transfer
}

// window is how many chunks may be on their way from the reader to the machine.
const window = 4

// refusedFor is the delay before a failure is reported when the state machine cannot receive a snapshot, as
// on a full disk.
const refusedFor = 10 * time.Second

// Spec returns the actor, to be spawned by the group.
func Spec(config Config) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{config: config} },
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers},
	}
}

// Actor fetches one snapshot.
type Actor struct {
	config   Config
	stream   applier.Stream
	header   header
	chunks   int // chunks sent to the applier
	taken    int // chunks that the applier has restored
	position uint64
	ended    bool
	refusal  error // why the machine takes no more chunks, or nil
	reported bool  // the parent has been told
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Admitted:
		a.onAdmitted(c)
	case applier.Held:
		a.onHeld(c, m)
	case arrived:
		a.onArrived(c, m)
	case ended:
		a.onEnded(c, m)
	case refusalEnded:
		a.reportDone(c, Done{Err: a.refusal})
	case Done:
		a.reportDone(c, m)
	case applier.Taken:
		a.onTaken(c, m)
	case applier.Finished:
		a.onFinished(c, m)
	case kit.Stopping:
		a.close(c)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	self, admission := c.Self(), a.config.Admission
	c.OnReplace(func() { admission.Tell(Leave{self}) })
	admission.Tell(Enter{Who: self, Group: a.config.Group})
}

func (a *Actor) onAdmitted(c *kit.Context) {
	a.config.Applier.Tell(applier.Have{Recopy: a.config.Recopy, ReplyTo: c.Self()})
}

func (a *Actor) onHeld(c *kit.Context, m applier.Held) {
	if kit.IsGone(m.Err) { // The machine has not refused the request, so the next one may succeed.
		a.reportDone(c, Done{Err: m.Err})
		return
	}
	if m.Err != nil {
		a.onRefused(c, m.Err)
		return
	}
	if a.position = m.Position; a.config.Local {
		a.finish(c)
		return
	}
	to := feed{c.Self()}
	c.Guard(func() {
		if a.config.Pull == nil {
			a.stream = startReading(a.config, m.Have, to)
		} else {
			a.stream = a.config.Pull(a.config.From, a.config.Group, m.Have, to.arrived, to.ended)
		}
		c.OnReplace(a.stream.Close)
	})
	for range window {
		a.stream.More()
	}
}

// onRefused ends the stream, and delays the failure: the leader would resend MsgSnap at once, with the same
// result.
func (a *Actor) onRefused(c *kit.Context, err error) {
	if a.refusal == nil {
		a.close(c)
		a.stream, a.refusal = nil, err
		c.After(refusedFor, refusalEnded{})
	}
}

func (a *Actor) onArrived(c *kit.Context, m arrived) {
	if a.refusal != nil || a.reported {
		return
	}
	if a.chunks == 0 && a.header.index == 0 {
		if err := a.header.decode(m.chunk); err != nil {
			a.reportDone(c, Done{Err: err})
			return
		}
		if a.header.index < a.config.MinIndex {
			a.reportDone(c, Done{Err: fmt.Errorf("the replica on node %d is behind this one", a.config.From)})
			return
		}
		a.stream.More()
		return
	}
	a.config.Applier.Tell(applier.Take{
		Chunk: m.chunk, First: a.chunks == 0,
		ReplyTo: c.Self(), Token: uint64(a.chunks), Recopy: a.config.Recopy,
	})
	a.chunks++
	if !a.config.Recopy {
		a.config.Janitor.Tell(janitor.Copied{Group: a.config.Group, Bytes: int64(len(m.chunk))})
	}
}

func (a *Actor) onTaken(c *kit.Context, m applier.Taken) {
	if a.refusal != nil || errors.Is(m.Err, applier.ErrLowDisk) {
		a.onRefused(c, m.Err)
		return
	}
	if m.Err != nil {
		a.reportDone(c, Done{Err: fmt.Errorf("chunk %d: %w", m.Token, m.Err)})
		return
	}
	a.taken++
	a.stream.More()
	a.maybeFinish(c)
}

func (a *Actor) onEnded(c *kit.Context, m ended) {
	if a.refusal != nil || a.reported {
		return
	}
	if m.err != nil {
		a.reportDone(c, Done{Err: m.err, BrokeOff: a.header.index != 0})
		return
	}
	a.ended = true
	a.maybeFinish(c)
}

func (a *Actor) maybeFinish(c *kit.Context) {
	switch {
	case !a.ended || a.taken < a.chunks || a.reported:
	case a.chunks == 0:
		a.reportDone(c, Done{Err: errEmpty})
	default:
		a.finish(c)
	}
}

func (a *Actor) finish(c *kit.Context) {
	a.config.Applier.Tell(applier.Finish{Recopy: a.config.Recopy, Index: a.header.index, ReplyTo: c.Self()})
}

func (a *Actor) onFinished(c *kit.Context, m applier.Finished) {
	if a.config.Recopy && m.Err == nil && m.Machine == nil {
		a.finish(c)
		return
	}
	a.reportDone(c, Done{
		Index: a.header.index, Term: a.header.term, ConfState: a.header.conf, Machine: m.Machine, Err: m.Err,
	})
}

// reportDone tells the parent, once.
func (a *Actor) reportDone(c *kit.Context, d Done) {
	if a.reported {
		return
	}
	a.reported = true
	d.Recopy, d.Position = a.config.Recopy, a.position
	c.Parent().Tell(d)
}

func (a *Actor) close(c *kit.Context) {
	if a.stream != nil {
		a.stream.Close()
	}
	a.config.Admission.Tell(Leave{c.Self()})
}
