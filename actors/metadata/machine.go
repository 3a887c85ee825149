package metadata

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Machine is the state machine of the metadata log. Only the applier of the log may call it.
type Machine struct {
	config MachineConfig
	image  *image.Image
	index  uint64 // of the last command in the image

	incoming *incoming // the snapshot being received, or nil
}

var _ applier.Machine = (*Machine)(nil)

// MachineConfig holds the dependencies of a Machine.
type MachineConfig struct {
	FS      vfs.FS
	Dir     string // directory of the snapshots
	Planner *controller.Planner
	Current *Current    // where images are published
	Owner   kit.Address // gets every change; may be zero
	Log     zerolog.Logger
}

// OpenMachine opens the machine at a checkpoint, nil for a new one. Whether this process has had it open
// before makes no difference, since snapshot files never change.
func OpenMachine(config MachineConfig, state []byte) (*Machine, error) {
	m := &Machine{config: config, image: image.New()}
	if state == nil {
		return m, nil
	}
	c, err := decodeCheckpoint(state)
	if err != nil {
		return nil, err
	}
	if m.image, err = m.snapshots().read(c, &m.config.Log); err != nil {
		if vfs.IsNotExist(err) || errors.Is(err, fs.ErrPermission) || errors.Is(err, metadatapb.ErrCorrupt) {
			err = &applier.DataLossError{Err: err}
		}
		return nil, err
	}
	m.index = c.index
	m.publish(nil)
	return m, nil
}

func (m *Machine) snapshots() snapshots { return snapshots{fs: m.config.FS, dir: m.config.Dir} }

// Apply implements applier.Machine. The result of a command is its image.Event. An entry that this version
// does not understand is an error: a node that skipped it would diverge from the others.
func (m *Machine) Apply(entries []applier.Entry) ([]any, error) {
	results := make([]any, len(entries))
	events := make([]image.Event, 0, len(entries))
	for i, entry := range entries {
		if entry.Index <= m.index {
			continue // an installed snapshot already includes this entry
		}
		command, err := metadatapb.DecodeCommand(entry.Data)
		if err != nil {
			return nil, fmt.Errorf("apply metadata entry %d: %w", entry.Index, err)
		}
		liveness.Advance()
		next, event := m.image.Apply(command)
		m.image, m.index = next, entry.Index
		results[i], events = event, append(events, event)
	}
	if len(events) > 0 {
		m.publish(events)
	}
	return results, nil
}

// publish makes the image the newest of this node and tells the owner. The owner hears of it before the
// proposers of the changes, since both messages come from this turn.
func (m *Machine) publish(events []image.Event) {
	m.config.Current.noteDeleted(m.config.Current.Image(), m.image, events)
	m.config.Current.publish(m.image)
	m.config.Owner.Tell(applied{image: m.image, events: events})
}

// Lead implements applier.Machine.
func (m *Machine) Lead(uint64) applier.Preparer {
	return &Preparer{planner: m.config.Planner, tail: m.image}
}

// Capture implements applier.Machine. The image never changes, so holding it is all there is to do now.
func (m *Machine) Capture() (func() ([]byte, error), error) {
	captured, index, files := m.image, m.index, m.snapshots()
	return func() ([]byte, error) { return WriteStoredImage(files.fs, files.dir, index, captured) }, nil
}

// Checkpointed implements applier.Machine: older snapshots are not needed any more. A file that cannot be
// removed only costs space, and is removed with the next checkpoint.
func (m *Machine) Checkpointed(state []byte) {
	c, err := decodeCheckpoint(state)
	if err == nil {
		err = m.snapshots().removeBefore(c)
	}
	if err != nil {
		m.config.Log.Warn().Err(err).Msg("cannot remove old metadata snapshots")
	}
}

// Close implements applier.Machine. The machine has no open files.
func (m *Machine) Close() {}
