package topics

import (
	"encoding/base64"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/show"
)

// Summary holds the figures of a topic. Unknown values are nil, and null in JSON.
type Summary struct {
	Name        string `json:"name"`
	ID          string `json:"id"`
	Internal    bool   `json:"internal"`
	Partitions  int    `json:"partitions"`
	Replicas    int    `json:"copies"`
	Records     *int64 `json:"records"`                // an upper bound: the offsets between start and end
	Bytes       *int64 `json:"bytes"`                  // of one replica, without tiered storage
	DiskBytes   *int64 `json:"disk_bytes"`             // of all replicas, likewise
	TotalBytes  *int64 `json:"total_bytes"`            // Bytes, and what only the bucket has
	RemoteBytes *int64 `json:"remote_bytes,omitempty"` // in the bucket; nil without tiered storage
	Leaderless  int    `json:"partitions_without_leader"`
	Behind      int    `json:"partitions_behind"`   // whose ISR is smaller than their replica set
	Restoring   bool   `json:"restoring,omitempty"` // it is closed to clients until its restore is complete
	Rate        *rate  `json:"rate,omitempty"`

	Configs map[string]string `json:"configs,omitempty"` // that are set for the topic

	Blocked []transactions.Blocked `json:"open_transactions,omitempty"` // the oldest one of each partition

	details []Partition
}

// Partition describes a partition. Unknown values are nil.
type Partition struct {
	Partition int32   `json:"partition"`
	Leader    int32   `json:"leader"` // -1: none
	Replicas  []int32 `json:"replicas"`
	InSync    []int32 `json:"in_sync"`
	Start     *int64  `json:"start"`
	End       *int64  `json:"end"`
	Bytes     *int64  `json:"bytes"`
	Tiers     *tiers  `json:"tiers,omitempty"` // nil without tiered storage

	TotalBytes  *int64 `json:"total_bytes"` // see Summary
	RemoteBytes *int64 `json:"remote_bytes,omitempty"`

	LastStable *int64 `json:"last_stable_offset"` // where read_committed consumers stop
}

// Records returns the number of offsets in the partition, or nil if that is unknown.
func (p Partition) Records() *int64 {
	if p.Start == nil || p.End == nil {
		return nil
	}
	return new(*p.End - *p.Start)
}

// describe puts together what is known about a topic. Without an earlier sample there is no rate.
func describe(one *kadm.TopicDetail, before, now *sample) Summary {
	t := Summary{
		Name: one.Topic, ID: base64.RawURLEncoding.EncodeToString(one.ID[:]), Internal: one.IsInternal,
		Partitions: len(one.Partitions), Restoring: now.restoring[one.Topic],
	}
	var records, bytes, disks, totals, remotes []*int64
	for _, detail := range one.Partitions.Sorted() {
		p := Partition{
			Partition: detail.Partition, Leader: detail.Leader, Replicas: detail.Replicas, InSync: detail.ISR,
			Start: offset(now.starts, one.Topic, detail.Partition), End: offset(now.ends, one.Topic, detail.Partition),
			Bytes: now.size(detail.Leader, one.Topic, detail.Partition),
		}
		now.addRemoteSizes(one.Topic, &p)
		totals, remotes = append(totals, p.TotalBytes), append(remotes, p.RemoteBytes)
		t.Replicas = max(t.Replicas, len(p.Replicas))
		if p.Leader < 0 {
			t.Leaderless++
		} else if len(p.InSync) < len(p.Replicas) {
			t.Behind++
		}
		records, bytes = append(records, p.Records()), append(bytes, p.Bytes)
		for _, node := range p.Replicas {
			disks = append(disks, now.size(node, one.Topic, detail.Partition))
		}
		t.details = append(t.details, p)
	}
	t.Records, t.Bytes, t.DiskBytes = sum(records), sum(bytes), sum(disks)
	t.TotalBytes, t.RemoteBytes = sum(totals), sum(remotes)
	if before != nil {
		t.Rate = rateOf(one, before, now)
	}
	return t
}

// describeAll describes topics, in order.
func describeAll(topics []kadm.TopicDetail, before, now *sample) []Summary {
	described := make([]Summary, len(topics))
	for i := range topics {
		described[i] = describe(&topics[i], before, now)
	}
	return described
}

// state says in a few words whether a topic is well.
func (t *Summary) state() string {
	switch {
	case t.Leaderless > 0:
		return fmt.Sprintf("%d without leader", t.Leaderless)
	case t.Restoring:
		return "being restored"
	case t.Behind > 0:
		return fmt.Sprintf("%d behind", t.Behind)
	case len(t.Blocked) > 0:
		return fmt.Sprintf("%d held back by a transaction", len(t.Blocked))
	}
	return "ok"
}

// stateCell is the state in its colour.
func (t *Summary) stateCell(p *show.Printer) show.Cell {
	switch {
	case t.Leaderless > 0:
		return show.Marked(t.state(), p.Bad)
	case t.Behind > 0 || t.Restoring || len(t.Blocked) > 0:
		return show.Marked(t.state(), p.Odd)
	}
	return show.Marked(t.state(), nil)
}

// unknown stands in a table where the cluster does not tell.
const unknown = "-"

// sizeTitle is the title of a column of Summary.TotalBytes or Partition.TotalBytes.
func sizeTitle(p *show.Printer) string { return p.Wording("SIZE", "SIZE/REPLICA") }

// recordsCell writes a number of offsets as an upper bound on the records.
func recordsCell(p *show.Printer, offsets *int64) show.Cell {
	return show.Right(text(offsets, p.CountAtMost))
}

func countCell(number *int64) show.Cell { return show.Right(text(number, show.Count)) }
func bytesCell(number *int64) show.Cell { return show.Right(text(number, show.Bytes)) }

// rateCell writes a rate in the unit of what grows.
func rateCell(perSecond *float64, unit func(int64) string) show.Cell {
	switch {
	case perSecond == nil:
		return show.Right(unknown)
	case *perSecond > 0 && *perSecond < 10:
		return show.Right(fmt.Sprintf("%.1f", *perSecond))
	}
	return show.Right(unit(int64(*perSecond)))
}

func text(number *int64, unit func(int64) string) string {
	if number == nil {
		return unknown
	}
	return unit(*number)
}

// compareUnknownLast orders the larger number first and those that are unknown last.
func compareUnknownLast(a, b *int64) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return 1
	case b == nil:
		return -1
	}
	return slices.Compare([]int64{*b}, []int64{*a})
}
