package exporter

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/chronik-go/chronik/internal/bytereader"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
)

// A lag query between nodes lists positions, and its response lists their backlogs in the same order.
// Numbers are unsigned varints.
//
//	query     | version | skip times* | runs | run ... |
//	run       | topic id, 16 bytes | length*, share group* | positions | partition, offset | ...
//	response  | version | end + 1, since + 2, lag + 1*, share start + 1* | ... |
//
// Version 1 lacks the fields with a star. A response has the version of its query.
const (
	firstVersion byte = 1
	queryVersion byte = 2
)

// These are the smallest encoded sizes of a topic and of a position.
const (
	minTopicBytes    = 16 + 1
	minPositionBytes = 2
)

var (
	// The text of errBadQuery must not change: it is how a node recognizes a peer with an older format.
	errBadQuery    = errors.New("cannot decode a question about partitions")
	errBadResponse = errors.New("cannot decode an answer about partitions")
)

// versionedQuery is a query and the version of its encoding.
type versionedQuery struct {
	Locate
	version byte
}

// queryMethod carries a lag query. The response stays in bytes, since its layout depends on the query.
var queryMethod = link.Method[versionedQuery, []byte]{
	Service: link.ServiceExporter, Timeout: queryTimeout, TooOld: link.RefusedWith(errBadQuery.Error()),
	Request: link.NewCodec(encodeQuery, decodeQuery), Response: link.Bytes,
}

// sameRun reports whether two consecutive positions can share the topic id and the group.
func sameRun(a, b *Position) bool { return a.Topic == b.Topic && a.ShareGroup == b.ShareGroup }

func encodeQuery(m versionedQuery) []byte {
	version, positions, runs := m.version, m.Positions, 0
	for i := range positions {
		if i == 0 || !sameRun(&positions[i], &positions[i-1]) {
			runs++
		}
	}
	b := append(make([]byte, 0, 8+minTopicBytes*runs+8*len(positions)), version)
	if version > firstVersion {
		b = append(b, byte(flag(m.SkipTimes)))
	}
	b = binary.AppendUvarint(b, uint64(runs))
	for len(positions) > 0 {
		same := 1
		for same < len(positions) && sameRun(&positions[same], &positions[0]) {
			same++
		}
		b = append(b, positions[0].Topic[:]...)
		if group := positions[0].ShareGroup; version > firstVersion {
			b = append(binary.AppendUvarint(b, uint64(len(group))), group...)
		}
		b = binary.AppendUvarint(b, uint64(same))
		for _, one := range positions[:same] {
			b = binary.AppendUvarint(b, uint64(one.Partition))
			b = binary.AppendUvarint(b, uint64(one.Offset))
		}
		positions = positions[same:]
	}
	return b
}

// decodeQuery decodes a query, which may have up to maxOffsets positions.
func decodeQuery(data []byte) (versionedQuery, error) {
	if len(data) == 0 || data[0] < firstVersion || data[0] > queryVersion {
		return versionedQuery{}, errBadQuery
	}
	m, d := versionedQuery{version: data[0]}, bytereader.New(data[1:])
	m.SkipTimes = m.version > firstVersion && d.UvarintUpTo(1) == 1
	runs := d.Count(minTopicBytes)
	m.Positions = make([]Position, 0, min(d.Len()/minPositionBytes/4, maxOffsets))
	for range runs {
		var at Position
		copy(at.Topic[:], d.Take(len(at.Topic)))
		if m.version > firstVersion {
			at.ShareGroup = string(d.BytesUpTo(maxGroupIDBytes))
		}
		for range d.CountUpTo(uint64(maxOffsets-len(m.Positions)), minPositionBytes) {
			at.Partition = int32(d.UvarintUpTo(math.MaxInt32))
			at.Offset = protocol.Offset(d.UvarintUpTo(math.MaxInt64))
			m.Positions = append(m.Positions, at)
		}
	}
	if !d.Done() {
		return versionedQuery{}, errBadQuery
	}
	return m, nil
}

// encodeBacklogs encodes a response.
func encodeBacklogs(version byte, backlogs []Backlog) []byte {
	b := append(make([]byte, 0, 1+16*len(backlogs)), version)
	for _, one := range backlogs {
		b = binary.AppendUvarint(b, uint64(one.End+1))
		b = binary.AppendUvarint(b, uint64(one.Since+2))
		if version > firstVersion {
			b = binary.AppendUvarint(b, uint64(one.Lag+1))
			b = binary.AppendUvarint(b, uint64(one.ShareStart+1))
		}
	}
	return b
}

// decodeBacklogs decodes the response to a query. Version 1 has neither the log start offset nor the state of
// share groups, so it yields the lag only behind a committed offset, deleted records included, and for a
// partition without unread records.
func decodeBacklogs(data []byte, asked []Position) ([]Backlog, error) {
	if len(data) < 1+minPositionBytes*len(asked) || data[0] < firstVersion || data[0] > queryVersion {
		return nil, errBadResponse
	}
	d := bytereader.New(data[1:])
	backlogs := make([]Backlog, len(asked))
	for i := range backlogs {
		one := unknownBacklog
		one.End = protocol.Offset(d.UvarintUpTo(math.MaxInt64)) - 1
		one.Since = int64(d.UvarintUpTo(math.MaxInt64)) - 2
		switch {
		case data[0] > firstVersion:
			one.Lag = int64(d.UvarintUpTo(math.MaxInt64)) - 1
			one.ShareStart = protocol.Offset(d.UvarintUpTo(math.MaxInt64)) - 1
		case one.End == protocol.NoOffset || asked[i].ShareGroup != "":
		case asked[i].Offset > 0:
			one.Lag = int64(max(one.End-asked[i].Offset, 0))
		case one.Since == upToDate:
			one.Lag = 0
		}
		backlogs[i] = one
	}
	if !d.Done() {
		return nil, errBadResponse
	}
	return backlogs, nil
}
