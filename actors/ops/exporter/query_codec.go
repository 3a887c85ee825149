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
//	query     | version | skip times | runs | run ... |
//	run       | topic id, 16 bytes | length, share group | positions | partition, offset | ...
//	response  | version | end + 1, since + 2, lag + 1, share start + 1 | ... |
const queryVersion byte = 2

// These are the smallest encoded sizes of a topic and of a position.
const (
	minTopicBytes    = 16 + 1
	minPositionBytes = 2
)

var (
	errBadQuery    = errors.New("cannot decode a question about partitions")
	errBadResponse = errors.New("cannot decode an answer about partitions")
)

// queryMethod carries a lag query. The response stays in bytes, since its layout depends on the query.
var queryMethod = link.Method[Locate, []byte]{
	Service: link.ServiceExporter, Timeout: queryTimeout,
	Request: link.NewCodec(encodeQuery, decodeQuery), Response: link.Bytes,
}

// sameRun reports whether two consecutive positions can share the topic id and the group.
func sameRun(a, b *Position) bool { return a.Topic == b.Topic && a.ShareGroup == b.ShareGroup }

func encodeQuery(m Locate) []byte {
	positions, runs := m.Positions, 0
	for i := range positions {
		if i == 0 || !sameRun(&positions[i], &positions[i-1]) {
			runs++
		}
	}
	b := append(make([]byte, 0, 8+minTopicBytes*runs+8*len(positions)), queryVersion, byte(flag(m.SkipTimes)))
	b = binary.AppendUvarint(b, uint64(runs))
	for len(positions) > 0 {
		same := 1
		for same < len(positions) && sameRun(&positions[same], &positions[0]) {
			same++
		}
		b = append(b, positions[0].Topic[:]...)
		b = append(binary.AppendUvarint(b, uint64(len(positions[0].ShareGroup))), positions[0].ShareGroup...)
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
func decodeQuery(data []byte) (Locate, error) {
	if len(data) == 0 || data[0] != queryVersion {
		return Locate{}, errBadQuery
	}
	d := bytereader.New(data[1:])
	var m Locate
	m.SkipTimes = d.UvarintUpTo(1) == 1
	runs := d.Count(minTopicBytes)
	m.Positions = make([]Position, 0, min(d.Len()/minPositionBytes/4, maxOffsets))
	for range runs {
		var at Position
		copy(at.Topic[:], d.Take(len(at.Topic)))
		at.ShareGroup = string(d.BytesUpTo(maxGroupIDBytes))
		for range d.CountUpTo(uint64(maxOffsets-len(m.Positions)), minPositionBytes) {
			at.Partition = int32(d.UvarintUpTo(math.MaxInt32))
			at.Offset = protocol.Offset(d.UvarintUpTo(math.MaxInt64))
			m.Positions = append(m.Positions, at)
		}
	}
	if !d.Done() {
		return Locate{}, errBadQuery
	}
	return m, nil
}

// encodeBacklogs encodes a response.
func encodeBacklogs(backlogs []Backlog) []byte {
	b := append(make([]byte, 0, 1+16*len(backlogs)), queryVersion)
	for _, one := range backlogs {
		b = binary.AppendUvarint(b, uint64(one.End+1))
		b = binary.AppendUvarint(b, uint64(one.Since+2))
		b = binary.AppendUvarint(b, uint64(one.Lag+1))
		b = binary.AppendUvarint(b, uint64(one.ShareStart+1))
	}
	return b
}

// decodeBacklogs decodes the response to a query about a number of positions.
func decodeBacklogs(data []byte, asked int) ([]Backlog, error) {
	if len(data) < 1+minPositionBytes*asked || data[0] != queryVersion {
		return nil, errBadResponse
	}
	d := bytereader.New(data[1:])
	backlogs := make([]Backlog, asked)
	for i := range backlogs {
		one := unknownBacklog
		one.End = protocol.Offset(d.UvarintUpTo(math.MaxInt64)) - 1
		one.Since = int64(d.UvarintUpTo(math.MaxInt64)) - 2
		one.Lag = int64(d.UvarintUpTo(math.MaxInt64)) - 1
		one.ShareStart = protocol.Offset(d.UvarintUpTo(math.MaxInt64)) - 1
		backlogs[i] = one
	}
	if !d.Done() {
		return nil, errBadResponse
	}
	return backlogs, nil
}
