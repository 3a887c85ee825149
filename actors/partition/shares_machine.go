package partition

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// applyShares applies the commands about share groups among entries.
func (m *Machine) applyShares(entries []applier.Entry, results []any) error {
	for i := range entries {
		data := entries[i].Data
		if !isShares(data) {
			continue
		}
		command, err := shares.Decode(data[commandHead:])
		if err != nil {
			return fmt.Errorf("entry %d of %s: %w", entries[i].Index, m.replica.Name(), err)
		}
		m.shares.Apply(command)
		m.replica.publishShare(&m.shares, command.Group)
		results[i] = m.sharesResult(command, entries[i].Term)
	}
	return nil
}

// sharesResult returns the result of a command that was applied.
func (m *Machine) sharesResult(c *shares.Command, term uint64) any {
	switch c.Kind {
	case shares.Init:
		return SharesInited{}
	case shares.Write:
		return SharesWritten{}
	case shares.Delete:
		return SharesDeleted{}
	}
	return SharesRead{State: m.shares.Read(c.Group), Epoch: protocol.LeaderEpoch(term)}
}
