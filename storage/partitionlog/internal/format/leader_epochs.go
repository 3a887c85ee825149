package format

import (
	"bytes"
	"errors"
	"fmt"
	"sort"
	"strconv"

	"github.com/chronik-go/chronik/protocol"
)

// EpochStart says that the records from Start on were written in Epoch, until the next entry's Start.
type EpochStart struct {
	Epoch protocol.LeaderEpoch
	Start protocol.Offset
}

// Epochs is the leader-epoch history of a log (KIP-101), ascending in both columns. A value is immutable:
// every change returns a new one, so views share it.
type Epochs []EpochStart

// Latest returns the newest epoch, NoLeaderEpoch for an empty history.
func (e Epochs) Latest() protocol.LeaderEpoch {
	if len(e) == 0 {
		return protocol.NoLeaderEpoch
	}
	return e[len(e)-1].Epoch
}

// With returns the history in which epoch, which is above all others, starts at start. An epoch without
// records, which is left when the log start has been moved to the end, makes space.
func (e Epochs) With(epoch protocol.LeaderEpoch, start protocol.Offset) Epochs {
	n := len(e)
	for n > 0 && e[n-1].Start >= start {
		n--
	}
	return append(e[:n:n], EpochStart{epoch, start})
}

// From returns the history when the log starts at start: the epoch of start then begins there.
func (e Epochs) From(start protocol.Offset) Epochs {
	first := sort.Search(len(e), func(i int) bool { return e[i].Start > start }) - 1
	if first < 0 || (first == 0 && e[0].Start == start) {
		return e
	}
	rest := append(Epochs(nil), e[first:]...)
	rest[0].Start = start
	return rest
}

// At returns the epoch of the record at offset, NoLeaderEpoch if the history does not reach back that far.
func (e Epochs) At(offset protocol.Offset) protocol.LeaderEpoch {
	i := sort.Search(len(e), func(i int) bool { return e[i].Start > offset }) - 1
	if i < 0 {
		return protocol.NoLeaderEpoch
	}
	return e[i].Epoch
}

// End answers OffsetsForLeaderEpoch (KIP-101, KIP-279) for a log that ends at logEnd:
//
//	asked for                   answer
//	none, or above the latest   none
//	the latest                  that epoch, the end of the log
//	below the first             the epoch asked for, the end of the log
//	else                        the largest epoch that is not above it, the start of the one after
//
// Below the first epoch Kafka returns where that starts. Kafka's very first epoch is 0, so no client that
// asks so has read beyond it. Here epochs are the terms of Raft, which begin at 1, and a consumer that was
// told to continue in epoch 0 would go back to the beginning. Nothing that it can have read was ever
// truncated.
func (e Epochs) End(
	epoch protocol.LeaderEpoch, logEnd protocol.Offset,
) (protocol.LeaderEpoch, protocol.Offset) {
	if epoch == protocol.NoLeaderEpoch || epoch > e.Latest() {
		return protocol.NoLeaderEpoch, protocol.NoOffset
	}
	if epoch == e.Latest() {
		return epoch, logEnd
	}
	above := sort.Search(len(e), func(i int) bool { return e[i].Epoch > epoch })
	if above == 0 {
		return epoch, logEnd
	}
	return e[above-1].Epoch, e[above].Start
}

// Agrees reports whether two histories say the same of the offsets in [from, to).
func (e Epochs) Agrees(other Epochs, from, to protocol.Offset) bool {
	if from >= to {
		return true
	}
	if e.At(from) != other.At(from) {
		return false
	}
	for _, history := range []Epochs{e, other} {
		for _, entry := range history {
			if entry.Start > from && entry.Start < to && e.At(entry.Start) != other.At(entry.Start) {
				return false
			}
		}
	}
	return true
}

// Valid reports whether e is a history that some log could have.
func (e Epochs) Valid() bool {
	for i, entry := range e {
		if entry.Epoch < 0 || entry.Start < 0 {
			return false
		}
		if i > 0 && (entry.Epoch <= e[i-1].Epoch || entry.Start <= e[i-1].Start) {
			return false
		}
	}
	return true
}

// MaxEpochsFileBytes is the largest leader-epoch-checkpoint that is read: 400,000 elections.
const MaxEpochsFileBytes = 16 << 20

// File returns the content of Kafka's leader-epoch-checkpoint file, version 0: the version, the number of
// entries, then one line "epoch offset" for each.
func (e Epochs) File() []byte {
	text := fmt.Appendf(nil, "0\n%d\n", len(e))
	for _, entry := range e {
		text = fmt.Appendf(text, "%d %d\n", entry.Epoch, entry.Start)
	}
	return text
}

var errEpochsFile = errors.New("not a leader-epoch-checkpoint file of version 0")

// ParseEpochs reads what File writes.
func ParseEpochs(text []byte) (Epochs, error) {
	lines := bytes.Split(text, []byte("\n"))
	if len(lines) < 3 || string(lines[0]) != "0" || len(lines[len(lines)-1]) != 0 {
		return nil, errEpochsFile
	}
	lines = lines[1 : len(lines)-1]
	count, err := strconv.Atoi(string(lines[0]))
	if err != nil || count != len(lines)-1 {
		return nil, errEpochsFile
	}
	history := make(Epochs, 0, count)
	for _, line := range lines[1:] {
		entry, err := parseEpochLine(line)
		if err != nil {
			return nil, err
		}
		history = append(history, entry)
	}
	if !history.Valid() {
		return nil, errEpochsFile
	}
	return history, nil
}

func parseEpochLine(line []byte) (EpochStart, error) {
	epoch, start, _ := bytes.Cut(line, []byte(" "))
	first, epochErr := strconv.ParseInt(string(epoch), 10, 32)
	second, startErr := strconv.ParseInt(string(start), 10, 64)
	if epochErr != nil || startErr != nil {
		return EpochStart{}, errEpochsFile
	}
	return EpochStart{protocol.LeaderEpoch(first), protocol.Offset(second)}, nil
}
