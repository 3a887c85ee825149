package admin

import (
	"bytes"
	"encoding/gob"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// Actor is one actor in the response to GET /admin/tree.
type Actor struct {
	Name       string  `json:"name"`
	Kind       string  `json:"kind"`
	State      string  `json:"state"` // idle, ready, busy, failed or stopping
	Waiting    int     `json:"waiting"`
	Handled    uint64  `json:"handled"`    // messages since it was spawned
	PerSecond  float64 `json:"per_second"` // messages, over the last second or more
	AgeSeconds float64 `json:"age_seconds"`
	Holding    string  `json:"holding,omitempty"` // type of the message being handled
	HeldMillis int64   `json:"held_ms,omitempty"`
	Failures   int     `json:"failures,omitempty"` // of this name, since its parent lives
	Restarts   int     `json:"restarts,omitempty"`
	Failure    string  `json:"last_failure,omitempty"`
	FailedAt   string  `json:"last_failure_at,omitempty"` // RFC 3339
	Children   []Actor `json:"children,omitempty"`
}

// Tree is the response to GET /admin/tree.
type Tree struct {
	NodeID int32   `json:"node_id"`
	Actors []Actor `json:"actors"`
}

func adminTree(options Options) http.HandlerFunc {
	rates := &rates{}
	return func(w http.ResponseWriter, r *http.Request) {
		nodes, now := options.Tree()
		before := rates.rotate(nodes, now)
		tree := Tree{NodeID: options.Status().NodeID, Actors: actorsOf(nodes, now, before)}
		if r.URL.Query().Get("encoding") != "gob" {
			writeJSON(w, http.StatusOK, tree)
			return
		}
		w.Header().Set("Content-Type", "application/octet-stream")
		_, _ = io.WriteString(w, binaryTreeVersion) // Both writes fail only when the client has gone.
		_ = gob.NewEncoder(w).Encode(tree)
	}
}

// BinaryTreePath is how the console asks for a Tree. A node with 10,000 partitions has 30,000 actors, whose
// JSON takes 200 ms to encode and decode. The response is binaryTreeVersion and the Tree in the encoding of
// package gob. It is not part of the supported API.
const BinaryTreePath = "/admin/tree?encoding=gob"

const binaryTreeVersion = "\x01"

// DecodeTree decodes the response to BinaryTreePath.
func DecodeTree(body []byte) (tree Tree, err error) {
	err = gob.NewDecoder(bytes.NewReader(bytes.TrimPrefix(body, []byte(binaryTreeVersion)))).Decode(&tree)
	return tree, err
}

func actorsOf(nodes []kit.Node, now time.Time, before *sample) []Actor {
	actors := make([]Actor, len(nodes))
	for i := range nodes {
		n := &nodes[i]
		actors[i] = Actor{
			Name: n.Name, Kind: n.Kind, State: string(n.State), Waiting: n.Waiting, Handled: n.Handled,
			PerSecond: before.rate(n, now), AgeSeconds: now.Sub(n.Born).Seconds(),
			Holding: n.Holding, HeldMillis: n.HeldFor.Milliseconds(),
			Failures: n.Failures, Restarts: n.Restarts, Failure: n.Failure,
			Children: actorsOf(n.Children, now, before),
		}
		if !n.FailedAt.IsZero() {
			actors[i].FailedAt = n.FailedAt.UTC().Format(time.RFC3339)
		}
	}
	return actors
}

// rates remembers the message counts of earlier requests, so that a request can report messages per second.
// It costs nothing while nobody asks. Two concurrent callers may get rates over different time spans, both
// correct.
type rates struct {
	base, next atomic.Pointer[sample]
}

// sample holds the message counts of all actors at one time. It is immutable.
type sample struct {
	at      time.Time
	handled map[uint64]uint64 // by the number of the incarnation
}

// minSampleInterval is the shortest interval over which a rate is computed.
const minSampleInterval = time.Second

// rotate records a new sample if one is due, and returns the sample to compare with, or nil.
func (r *rates) rotate(nodes []kit.Node, now time.Time) *sample {
	next := r.next.Load()
	if next != nil && now.Sub(next.at) < minSampleInterval {
		return r.base.Load()
	}
	current := &sample{at: now, handled: make(map[uint64]uint64)}
	current.add(nodes)
	if r.next.CompareAndSwap(next, current) {
		r.base.Store(next)
	}
	return next
}

func (s *sample) add(nodes []kit.Node) {
	for i := range nodes {
		s.handled[nodes[i].Number] = nodes[i].Handled
		s.add(nodes[i].Children)
	}
}

// rate returns the messages per second since the sample, or since the actor was spawned.
func (s *sample) rate(n *kit.Node, now time.Time) float64 {
	from, handled := n.Born, n.Handled
	if s != nil {
		if before, known := s.handled[n.Number]; known {
			from, handled = s.at, n.Handled-before
		}
	}
	span := now.Sub(from).Seconds()
	if span <= 0 {
		return 0
	}
	return float64(handled) / span
}
