package history

import (
	"bytes"
	"encoding/gob"
	"errors"
	"math"

	"github.com/chronik-go/chronik/actors/console/history/internal/store"
	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/raftactor/link"
)

// selection says what a Reader wants from each node.
type selection struct {
	Summary bool
	Scope   Scope
	Key     string // the bytes of a topic id, or a group id
	Tier    int    // the coarsest tier that is needed
}

// report is one node's answer to a selection. It is immutable once a Reader has set its node.
type report struct {
	node          int32
	Since, Latest int64 // see store.Store.Span

	// A chart gets the rows of the node, and those of the topic or group.
	NodeRows, Rows [len(store.Tiers)]store.Rows
	GroupTopics    []topicLag // for the ACLs

	// The summary gets the rest.
	Current current
}

// current has a node's latest figures.
type current struct {
	Coverage      float64 // the fraction of the window of the rates in which the node has sampled
	Node          NodeSummary
	Usable        float64 // free bytes beyond the reserve
	Topics        []topicShare
	Groups        []groupState
	GroupsLoading bool // a coordinator is loading, so Groups is incomplete
	GroupsOmitted int  // idle groups that Groups lacks
}

// topicShare is a node's share of a topic.
type topicShare struct {
	Key              string
	Rates            Rates
	Led              int // the number of partitions that the node leads, which the rest is about
	Size, Records    float64
	Busiest, Largest partitionValue
}

type partitionValue struct {
	Partition int32
	Value     float64
}

func (p *partitionValue) keepLarger(other partitionValue) {
	if other.Value > p.Value {
		*p = other
	}
}

// groupState has the figures of a group. Those that are unknown are NaN.
type groupState struct {
	ID                   string
	Lag, Consumed, Trend float64
	Topics               []topicLag
}

type topicLag struct {
	Topic string
	Lag   float64
}

var unknown = math.NaN()

const wireVersion = 1

var errVersion = errors.New("the history of the other node has an unknown format")

// readMethod asks another node for its report.
var readMethod = tunnel.NewMethod(
	link.Codec[selection]{Encode: encode[selection], Decode: decode[selection]},
	link.Codec[*report]{Encode: encode[*report], Decode: decode[*report]})

func encode[T any](value T) ([]byte, error) {
	body := bytes.NewBuffer([]byte{wireVersion})
	err := gob.NewEncoder(body).Encode(value)
	return body.Bytes(), err
}

func decode[T any](body []byte) (value T, err error) {
	if len(body) == 0 || body[0] != wireVersion {
		return value, errVersion
	}
	err = gob.NewDecoder(bytes.NewReader(body[1:])).Decode(&value)
	return value, err
}
