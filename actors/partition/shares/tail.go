package shares

import "github.com/chronik-go/chronik/protocol"

// Tail is what a leader has to know of the groups to number and to check the next commands: their state
// epochs after everything proposed so far. It lives for one term of leadership. The zero value stands for no
// groups.
type Tail struct {
	number uint64
	epochs map[string]int32
}

// Limits on the groups and on one write. A write normally has far fewer batches, since a group can acquire
// only a bounded number of records.
const (
	maxGroups  = 10_000 // per partition
	maxBatches = 100_000
)

// Tail returns the Tail with which a new leader starts when it has applied everything up to t.
func (t *Table) Tail() Tail {
	tail := Tail{number: t.number}
	for name, g := range t.groups {
		tail.set(name, g.epoch)
	}
	return tail
}

func (t *Tail) set(name string, epoch int32) {
	if t.epochs == nil {
		t.epochs = map[string]int32{}
	}
	t.epochs[name] = epoch
}

// Knows reports whether a group is initialized.
func (t *Tail) Knows(name string) bool { _, known := t.epochs[name]; return known }

// Epoch returns the state epoch of a group, or 0 if it is not initialized.
func (t *Tail) Epoch(name string) int32 { return t.epochs[name] }

// Init returns the command that initializes a group with a state epoch and a start offset, or nil for a
// retry.
func (t *Tail) Init(name string, epoch int32, start protocol.Offset) (*Command, error) {
	known, is := t.epochs[name]
	switch {
	case start < -1 || epoch < 0:
		return nil, protocol.Errorf(protocol.InvalidRequest, "start offset %d, state epoch %d", start, epoch)
	case is && epoch < known:
		return nil, fenced(epoch, known)
	case is && epoch == known && start == -1:
		return nil, nil
	case !is && len(t.epochs) >= maxGroups:
		return nil, protocol.Errorf(protocol.GroupMaxSizeReached,
			"the partition has %d share groups, and takes no more", maxGroups)
	}
	t.set(name, epoch)
	return t.numbered(Command{Kind: Init, Group: name, Epoch: epoch, Start: start}), nil
}

// Write returns the command that changes the state of records.
func (t *Tail) Write(name string, epoch int32, start protocol.Offset, changes []Batch) (*Command, error) {
	known, is := t.epochs[name]
	switch {
	case !is:
		return nil, protocol.Errorf(protocol.InvalidRequest, "share group %q is not initialized here", name)
	case epoch < known:
		return nil, fenced(epoch, known)
	case start < -1 || len(changes) > maxBatches || !validBatches(changes, 0):
		return nil, protocol.Errorf(protocol.InvalidRequest, "the batches of share group %q are none", name)
	}
	return t.numbered(Command{Kind: Write, Group: name, Start: start, Batches: changes}), nil
}

// Delete returns the command that deletes a group, or nil if the group is not initialized.
func (t *Tail) Delete(name string) *Command {
	if !t.Knows(name) {
		return nil
	}
	delete(t.epochs, name)
	return t.numbered(Command{Kind: Delete, Group: name})
}

func (t *Tail) numbered(c Command) *Command {
	t.number++
	c.Number = t.number
	return &c
}

func fenced(epoch, known int32) error {
	return protocol.Errorf(protocol.FencedStateEpoch, "state epoch %d is below the known one, %d", epoch, known)
}
