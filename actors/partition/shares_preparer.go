package partition

import (
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
)

// prepareShares checks a request about share groups against everything proposed so far and turns it into a
// command. The first such command of a partition always comes from InitShares, whose sender must make sure
// that every broker knows these commands (features.ShareVersion).
func (p *Preparer) prepareShares(request any) applier.Prepared {
	switch r := request.(type) {
	case InitShares:
		if !p.shares.Knows(r.Group) { // The coordinator has admitted the group, but maybe on another node.
			bytes := int64(capacity.ShareStateBytes + len(r.Group))
			if refusal := p.account.AdmitGrowth(capacity.ShareStates, p.topic, bytes); refusal != nil {
				return refuse(refusal)
			}
		}
		command, err := p.shares.Init(r.Group, r.StateEpoch, r.Start)
		return proposeShares(command, err, SharesInited{Before: true})
	case WriteShares:
		if r.Epoch != p.epoch {
			return applier.Prepared{Err: group.ErrNotLeader{}}
		}
		command, err := p.shares.Write(r.Group, r.StateEpoch, r.Start, r.Batches)
		return proposeShares(command, err, nil)
	case DeleteShares:
		return proposeShares(p.shares.Delete(r.Group), nil, SharesDeleted{})
	}
	// A read goes through the Raft log. When the state machine reaches it, all earlier writes are applied,
	// and a quorum has confirmed this leader up to that entry.
	name := request.(ReadShares).Group
	if !p.shares.Knows(name) {
		return proposeShares(nil, nil, SharesRead{Epoch: p.epoch})
	}
	return proposeShares(&shares.Command{Kind: shares.Read, Group: name}, nil, nil)
}

// proposeShares proposes a command, or gives the answer of a request that needs none.
func proposeShares(command *shares.Command, err error, answer any) applier.Prepared {
	switch {
	case err != nil:
		return refuse(err)
	case command == nil:
		return applier.Prepared{Answer: answer, Confirm: true}
	}
	return applier.Prepared{Data: encodeShares(command)}
}
