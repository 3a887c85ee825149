package replicamanager

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// The request and response with which nodes exchange replica states. The layouts are drawn in the package
// comment.

const (
	callStates    = 2
	statesVersion = 1

	// maxStateGroups bounds the groups in one request.
	maxStateGroups = 1000
	// maxMemberships limits the memberships that one replica reports: raft has only one change in progress,
	// and has to apply it before the next.
	maxMemberships = 16
)

const (
	flagStateLeads = 1 << iota
	flagStateSnapshot
	flagStateWitness
	flagStateFormerLog
	flagStateAbstains
	flagStateBounds
)

var errStates = errors.New("cannot decode an answer about group members: sent by a newer version")

var statesMethod = link.Method[[]wal.GroupID, []groupState]{
	Service: link.ServiceLeaders, Timeout: 2 * stateTimeout,
	Request:  link.NewCodec(encodeStateRequest, decodeStateRequest),
	Response: link.NewCodec(encodeStates, decodeStates),
}

func encodeStateRequest(groups []wal.GroupID) []byte {
	return appendList([]byte{callVersion, callStates}, groups)
}

// appendList appends the length of a list, and its numbers.
func appendList[T ~int32 | ~uint64](b []byte, list []T) []byte {
	return appendUvarints(binary.AppendUvarint(b, uint64(len(list))), list...)
}

func appendUvarints[T ~int32 | ~uint64](b []byte, numbers ...T) []byte {
	for _, number := range numbers {
		b = binary.AppendUvarint(b, uint64(number))
	}
	return b
}

// isStateRequest reports whether the body of a call is a request for replica states.
func isStateRequest(data []byte) bool {
	return len(data) >= 2 && data[0] == callVersion && data[1] == callStates
}

func decodeStateRequest(data []byte) ([]wal.GroupID, error) {
	if !isStateRequest(data) {
		return nil, errCall
	}
	d := newDecoder(data[2:])
	groups := make([]wal.GroupID, d.CountUpTo(maxStateGroups, 1))
	for i := range groups {
		groups[i] = wal.GroupID(d.Uvarint())
	}
	if !d.Done() {
		return nil, errCall
	}
	return groups, nil
}

// groupState is the state that one replica of a Raft group has reported.
type groupState struct {
	group        wal.GroupID
	replicaState group.ReplicaState
}

func encodeStates(all []groupState) []byte {
	b := []byte{statesVersion}
	b = binary.AppendUvarint(b, uint64(len(all)))
	for _, reported := range all {
		b = appendState(b, reported)
	}
	return b
}

func appendState(b []byte, reported groupState) []byte {
	s := &reported.replicaState
	flags := flagOf(s.Leads, flagStateLeads) | flagOf(s.InstallingSnapshot, flagStateSnapshot) |
		flagOf(s.Witness, flagStateWitness) | flagOf(s.HasFormerLog, flagStateFormerLog) |
		flagOf(s.Abstains, flagStateAbstains) | flagOf(s.Bounds != nil, flagStateBounds)
	b = append(appendUvarints(b, uint64(reported.group), s.Replica), flags)
	b = appendUvarints(b, s.LastTerm, s.Last, s.Checkpoint, uint64(len(s.Memberships)))
	for _, m := range s.Memberships {
		b = binary.AppendUvarint(b, m.Index)
		for _, ids := range [][]uint64{m.Voters, m.Outgoing, m.Learners} {
			b = appendList(b, ids)
		}
	}
	if bounds := s.Bounds; bounds != nil {
		b = append(b, bounds.Flags)
		b = appendUvarints(b, bounds.FloorTerm, bounds.Floor, bounds.CeilingTerm, bounds.Ceiling)
	}
	return b
}

func flagOf(set bool, flag byte) byte {
	if set {
		return flag
	}
	return 0
}

func decodeStates(data []byte) ([]groupState, error) {
	if len(data) == 0 || data[0] != statesVersion {
		return nil, errStates
	}
	d := newDecoder(data[1:])
	all := make([]groupState, d.CountUpTo(maxStateGroups, 1))
	for i := range all {
		all[i] = d.replicaState()
	}
	if !d.Done() {
		return nil, errStates
	}
	return all, nil
}

func (d *decoder) replicaState() (reported groupState) {
	reported.group = wal.GroupID(d.Uvarint())
	s := &reported.replicaState
	s.Replica = d.Uvarint()
	flags := d.Byte()
	s.Leads, s.InstallingSnapshot = flags&flagStateLeads != 0, flags&flagStateSnapshot != 0
	s.Witness, s.HasFormerLog = flags&flagStateWitness != 0, flags&flagStateFormerLog != 0
	s.Abstains = flags&flagStateAbstains != 0
	d.FailIf(flags >= flagStateBounds<<1)
	s.LastTerm, s.Last = d.Uvarint(), d.Uvarint()
	s.Checkpoint = d.Uvarint()
	for range d.UvarintUpTo(maxMemberships) {
		m := group.Membership{Index: d.Uvarint()}
		m.Voters, m.Outgoing = ascending[uint64](d, math.MaxUint64), ascending[uint64](d, math.MaxUint64)
		m.Learners = ascending[uint64](d, math.MaxUint64)
		s.Memberships = append(s.Memberships, m)
	}
	if flags&flagStateBounds != 0 {
		s.Bounds = &group.Bounds{
			Flags: d.Byte(), FloorTerm: d.Uvarint(), Floor: d.Uvarint(),
			CeilingTerm: d.Uvarint(), Ceiling: d.Uvarint(),
		}
	}
	return reported
}
