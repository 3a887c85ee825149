package pages

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/admin/client/show"
)

func addOverviewPage() {
	add(page{
		name: "overview", path: "/{$}", title: "Overview", place: 1, every: 3 * time.Second, show: showOverview,
		fallback: "/topics", // every login leads here, and should not end in a refusal
	})
}

// overview says whether all is well.
type overview struct {
	Problems            []problem
	Topics, Partitions  int
	Moving, Elections   int
	In, Out, Requests   *float64 // each second, of all nodes
	InBefore, OutBefore []float64
	RequestsBefore      []float64
	Writing             *float64 // seconds that a write takes, the mean since the last look
	WritingBefore       []float64
	Connections         *int64
	Nodes               []nodeRow
}

// problem is one thing that someone should look at.
type problem struct {
	Text, Advice string
	Since        time.Time // when a console of this node first saw it
}

// nodeRow is one node, as this one sees it. Status is what it says itself, nil if it does not answer.
type nodeRow struct {
	admin.NodeStatus
	Controller  bool
	State, Mood string
	Status      *admin.Status
}

// statusTime bounds the wait for a node: what a page shows of the others does not need it.
const statusTime = 1500 * time.Millisecond

func showOverview(v *pageRequest) (any, error) {
	own, err := v.node(v.host.NodeID).Status(v.ctx)
	if err != nil {
		return nil, err
	}
	statuses := v.statuses(own)
	o := &overview{
		Topics: own.Topics, Partitions: own.Partitions, Moving: own.Reassigning, Elections: own.Elections,
	}
	var texts []string
	for _, one := range statuses {
		texts = append(texts, one.Problems...)
	}
	o.Nodes = nodeRows(own, statuses)
	o.Problems = v.since(texts)
	o.count(v, statuses)
	return o, nil
}

// nodeRows says how each node is doing.
func nodeRows(own admin.Status, statuses map[int32]*admin.Status) (rows []nodeRow) {
	for _, one := range own.Nodes {
		row := nodeRow{NodeStatus: one, Controller: one.ID == own.Controller, State: "up", Mood: "good"}
		row.Status = statuses[one.ID]
		switch {
		case !one.Registered:
			row.State, row.Mood = "expected", "odd"
		case !one.Alive:
			row.State, row.Mood = "gone", "bad"
		case row.Status != nil && !row.Status.Ready:
			row.State, row.Mood = "not ready", "odd"
		}
		if more := show.NodeState(one); more != "" {
			row.State += ", " + more
			if one.Alive {
				row.Mood = "odd"
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// statuses asks all nodes at once. Those that do not answer in time are missing.
func (v *pageRequest) statuses(own admin.Status) map[int32]*admin.Status {
	ctx, cancel := context.WithTimeout(v.ctx, statusTime)
	defer cancel()
	var mu sync.Mutex
	var all sync.WaitGroup
	found := map[int32]*admin.Status{own.NodeID: &own}
	for _, one := range own.Nodes {
		if one.ID == own.NodeID || !one.Alive {
			continue
		}
		all.Go(func() {
			defer logPanic(&v.host.Log)
			if status, err := v.node(one.ID).Status(ctx); err == nil {
				mu.Lock()
				defer mu.Unlock()
				found[one.ID] = &status
			}
		})
	}
	all.Wait()
	return found
}

// count sums the traffic of the nodes that respond. Each set of nodes has its own series. Otherwise the whole
// counter of a node that responds again would appear as a spike.
func (o *overview) count(v *pageRequest, statuses map[int32]*admin.Status) {
	var in, out, requests, connections int64
	for _, one := range statuses {
		in, out, requests = in+one.Traffic.BytesIn, out+one.Traffic.BytesOut, requests+one.Traffic.Requests
		connections += int64(one.Connections)
	}
	of := " of nodes " + joined(slices.Sorted(maps.Keys(statuses)), ",")
	o.In, o.InBefore = v.rate("bytes in"+of, &in)
	o.Out, o.OutBefore = v.rate("bytes out"+of, &out)
	o.Requests, o.RequestsBefore = v.rate("requests"+of, &requests)
	o.Connections = &connections
	o.time(v, statuses, of)
}

// time computes the recent mean produce latency, which stays nil without produce requests.
func (o *overview) time(v *pageRequest, statuses map[int32]*admin.Status, of string) {
	var writes, micros int64
	for _, one := range statuses {
		writes, micros = writes+one.Traffic.Writes, micros+int64(one.Traffic.WritingSeconds*1e6)
	}
	_, often := v.rate("writes"+of, &writes)
	_, busy := v.rate("writing"+of, &micros)
	for i := range min(len(often), len(busy)) {
		mean := 0.0
		if often[i] > 0 {
			mean = busy[i] / often[i] / 1e6
		}
		o.WritingBefore = append(o.WritingBefore, mean)
	}
	if last := len(o.WritingBefore) - 1; last >= 0 && o.WritingBefore[last] > 0 {
		o.Writing = &o.WritingBefore[last]
	}
}
