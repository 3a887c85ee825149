package partition

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Remnant is what the WAL of a stopped node has of a partition, apart from its batches.
type Remnant struct {
	Log partitionlog.State
	// Commands change the log. They may be applied after all batches, once the log reaches MinEnd.
	Commands [][]byte
	MinEnd   protocol.Offset
	// SharesLost says that changes of share groups are missing.
	SharesLost bool

	tables
}

// ReadRemnant decodes a checkpoint and the entries after it, of which some may be missing.
func ReadRemnant(state []byte, entries []applier.Entry) (r Remnant, err error) {
	r.Log, r.tables, err = decodeState(state)
	for i, e := range entries {
		for _, b := range Batches(entries[i : i+1]) {
			r.copy.took(b)
		}
		if err == nil && isCommand(e.Data) {
			err = r.take(e.Data)
		}
	}
	return r, err
}

func (r *Remnant) take(data []byte) error {
	if isCopyState(data) {
		state, err := decodeCopyState(data[commandHead:])
		r.takeNewer(&tables{copy: state})
		return err
	}
	if !isShares(data) {
		start, _ := decodeAdvanceStart(data) // Both offsets are 0 for another command.
		_, at, _ := decodeExpireProducers(data)
		r.Commands, r.MinEnd = append(r.Commands, data), max(r.MinEnd, start, at)
		return nil
	}
	c, err := shares.Decode(data[commandHead:])
	if err != nil || c.Number <= r.shares.Number() {
		return err
	}
	r.SharesLost = r.SharesLost || c.Number > r.shares.Number()+1
	if _, known := r.shares.Progress(c.Group); !known && c.Kind == shares.Write {
		r.shares.Apply(&shares.Command{Number: r.shares.Number() + 1, Kind: shares.Init, Group: c.Group})
	}
	c.Number = r.shares.Number() + 1
	r.shares.Apply(c)
	return nil
}

// NoteLoss stops a partition that follows a source, since it would pass for a complete copy. It takes no
// command, so it is only for a partition without other replicas.
func (r *Remnant) NoteLoss() {
	if r.copy.follows() {
		r.copy.Phase, r.copy.Failure = image.Failed, salvagedFailure
	}
}

// Checkpoint returns the state of the machine with another state of the log.
func (r *Remnant) Checkpoint(log partitionlog.State) []byte { return encodeState(log, &r.tables) }
