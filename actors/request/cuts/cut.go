package cuts

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/protocol"
)

// Cut is a moment at which each transaction of a cluster has all of its commit markers or none.
// A source that has never had a transaction takes full cuts too: its first one may follow the last cut.
type Cut struct {
	// At is the standby's time, in Unix milliseconds, at which it asked for the cut.
	At     int64            `json:"at,omitempty"`
	Topics map[string]Topic `json:"topics,omitempty"`
	Groups []Group          `json:"groups,omitempty"`
}

// Topic is a topic at a cut.
type Topic struct {
	ID        string `json:"id"` // in the source; once the cut is stored, in the standby
	Compacted bool   `json:"compacted,omitempty"`
	// Copied says that the topic is filled from elsewhere, so the source cannot hold its commit markers.
	Copied     bool        `json:"copied,omitempty"`
	Partitions []Partition `json:"partitions"`
}

// Partition is a partition at a cut.
type Partition struct {
	Start protocol.Offset         `json:"start,omitempty"`
	End   protocol.Offset         `json:"end,omitempty"`
	Open  []image.OpenTransaction `json:"open,omitempty"` // the oldest first

	// Only a compacted partition has the following fields, and only until the cut is stored.
	Epoch  int32           `json:"epoch,omitempty"`  // of its leader
	Mapped protocol.Offset `json:"mapped,omitempty"` // see partitionlog.CompactionState; with Request.Compaction
}

// Stable returns the offset below which no transaction is open.
func (p *Partition) Stable() protocol.Offset {
	if len(p.Open) > 0 {
		return min(p.Open[0].First, p.End)
	}
	return p.End
}

// Of returns a partition of the cut. One that was created later has nothing in it.
func (c *Cut) Of(topic string, index int32) (p Partition, found bool) {
	if partitions := c.Topics[topic].Partitions; int(index) < len(partitions) {
		return partitions[index], true
	}
	return p, false
}

// Group has the committed offsets of a group, or the start offsets of a share group.
type Group struct {
	Name    []byte   `json:"name"` // not text, since JSON would change what is no UTF-8
	Share   bool     `json:"share,omitempty"`
	Offsets []Offset `json:"offsets"`
	// Resident says that the group was reading the standby, with offsets of its own, when a drill began.
	Resident bool `json:"resident,omitempty"`
	// Partial says that the offsets of a share group may lack finished ranges.
	Partial bool `json:"partial,omitempty"`
}

// Offset is where a group stands in a partition.
type Offset struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition,omitempty"`
	Offset    int64  `json:"offset"`
	Metadata  []byte `json:"metadata,omitempty"`
	Own       bool   `json:"own,omitempty"` // Before a drill, a consumer of the standby has committed it.
	// Finished are the ranges after the start offset of a share group. The standby adds them.
	Finished finished.Ranges `json:"finished,omitempty"`
}

// Request is the value of admintag.CutTag in a request.
type Request struct {
	Topics []string `json:"topics,omitempty"` // names and patterns, as in image.Mirror
	Except []string `json:"except,omitempty"`
	// Compaction asks for no new cut, but how far compaction has come in the compacted topics.
	Compaction bool `json:"compaction,omitempty"`
}

// Response is the value of admintag.CutTag in a response. It is also the reply to Take.
type Response struct {
	Cut    Cut    `json:"cut"`
	Error  string `json:"error,omitempty"`
	Denied bool   `json:"denied,omitempty"`
}

// IsReply implements kit.Reply.
func (Response) IsReply() {}

// Take has the actor mirrors of a source answer a Request with a Response.
type Take struct {
	Request
	ReplyTo kit.Address
}

// Refuse implements kit.Request.
func (m Take) Refuse(err error) { m.ReplyTo.Tell(Response{Error: err.Error()}) }

const (
	// A cut is stored in the oldest version that can hold it.
	version         = "1"
	finishedVersion = "2"
	// MaxBytes bounds a stored cut, which is one command of the metadata log.
	MaxBytes = 512 << 10
)

// Key returns the name under which image.MirroredAccess has the cut of a mirror.
func Key(mirror string) string { return mirror + "/cut" }

// OverdueKey is Key for a mark that the copies have gone on for long without a newer cut. It begins with Key.
func OverdueKey(mirror string) string { return Key(mirror) + "/overdue" }

// DrillKey is Key for the offsets of a topic before its drill.
func DrillKey(mirror, topic string) string { return mirror + "/drill/" + topic }

// Encode returns the stored form of a cut.
func Encode(cut *Cut) (string, error) {
	var packed bytes.Buffer
	packer, err := flate.NewWriter(&packed, flate.BestSpeed)
	if err == nil {
		err = errors.Join(json.NewEncoder(packer).Encode(cut), packer.Close())
	}
	value := version
	if slices.ContainsFunc(cut.Groups, Group.hasFinished) {
		value = finishedVersion
	}
	value += base64.RawStdEncoding.EncodeToString(packed.Bytes())
	if err == nil && len(value) > MaxBytes {
		err = fmt.Errorf("its partitions and offsets take %d bytes, and the metadata stores %d", len(value),
			MaxBytes)
	}
	return value, err
}

// Decode reads the stored form. It returns nil for "".
func Decode(value string) (*Cut, error) {
	if value == "" {
		return nil, nil
	} else if value[:1] != version && value[:1] != finishedVersion {
		return nil, errors.New("a newer version has stored it")
	}
	cut := new(Cut)
	unpacked := flate.NewReader(base64.NewDecoder(base64.RawStdEncoding, strings.NewReader(value[1:])))
	if err := json.NewDecoder(unpacked).Decode(cut); err != nil {
		return nil, err
	}
	return cut, nil
}
