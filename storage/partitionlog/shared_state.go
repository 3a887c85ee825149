package partitionlog

import (
	"errors"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
)

// minStateBytes is the size of the State of an empty log in version 1.
const minStateBytes = 26

// Claims returns the batches in the shared log that a State refers to. The checkpoints of
// witnesses and of the metadata, which are shorter than any State, have none.
func Claims(checkpoint State) (claims []sharedlog.Claim) {
	s, err := format.DecodeState(checkpoint)
	if err != nil && len(checkpoint) >= minStateBytes {
		return []sharedlog.Claim{sharedlog.UnknownClaim}
	}
	for _, r := range s.Shared.Ranges {
		if n := len(claims) - 1; n >= 0 && claims[n].Group == r.Group && claims[n].Next == r.Base {
			claims[n].Next = r.Next
		} else {
			claims = append(claims, sharedlog.Claim{Group: r.Group, Base: r.Base, Next: r.Next})
		}
	}
	return claims
}

// HasDirectory reports whether the log of a State needs its directory.
func HasDirectory(checkpoint State) bool {
	s, _ := format.DecodeState(checkpoint)
	return !s.Shared.NoDirectory
}

// StateInfo is what a State tells about a log that is not open.
type StateInfo struct {
	// Shared says that the State has version 7 or 8. Only then does it name the directory and the topic.
	Shared  bool
	Name    string
	TopicID [16]byte
	// Evicting says that local records wait for the replica to see them in the bucket.
	Evicting bool
	End      protocol.Offset
}

// DescribeState describes a State. The result is zero for other bytes.
func DescribeState(checkpoint State) StateInfo {
	s, _ := format.DecodeState(checkpoint)
	return StateInfo{s.Shared.Used(), s.Shared.Name, s.Shared.TopicID, s.EvictTo > s.Start, s.End}
}

// findShared sets the addresses of the ranges of the state, and splits off the parts that are missing.
func (o *opening) findShared() (err error) {
	store, shared := o.log.files.store, &o.state.Shared
	if len(shared.Ranges) > 0 && store == nil {
		return errors.New("some of its batches are in the write-ahead log, which is not open")
	}
	if shared.Used() && shared.TopicID != o.log.config.TopicID {
		return foreign("its checkpoint belongs to topic %s", format.TopicIDText(shared.TopicID))
	}
	shared.Ranges, err = o.resolveAll(shared.Ranges)
	return err
}
