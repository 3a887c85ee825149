package exporter

import (
	"context"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/link"
)

// leaderQueries are the lag queries of one snapshot.
type leaderQueries struct {
	byNode   map[int32]*leaderQuery
	capacity int // the expected number of positions in a query
}

// leaderQuery is the lag query for one partition leader.
type leaderQuery struct {
	Locate
	node    int32
	indexes []int // the index in lagSnapshot.positions for each position
}

func (q leaderQueries) add(node int32, at Position, index int) {
	if node == partition.NoLeader {
		return
	}
	one := q.byNode[node]
	if one == nil {
		one = &leaderQuery{node: node, indexes: make([]int, 0, q.capacity)}
		one.Positions, q.byNode[node] = make([]Position, 0, q.capacity), one
	}
	one.Positions, one.indexes = append(one.Positions, at), append(one.indexes, index)
}

// leaderResponse is one node's response to a lag query.
type leaderResponse struct {
	Located
	query *leaderQuery
}

// queryLeaders sends the queries and waits up to queryTimeout.
func (p *Page) queryLeaders(ctx context.Context, r *lagSnapshot, queries leaderQueries, skipTimes bool) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	answers := make(chan leaderResponse, len(queries.byNode))
	for _, one := range queries.byNode {
		one.SkipTimes = skipTimes
		p.ask(one, answers)
	}
	for range queries.byNode {
		select {
		case m := <-answers:
			for n, backlog := range m.Backlogs {
				r.positions[m.query.indexes[n]].Backlog = backlog
			}
		case <-ctx.Done():
			return
		}
	}
}

// ask sends a lag query to one node. A failure yields a response without backlogs.
func (p *Page) ask(q *leaderQuery, answers chan<- leaderResponse) {
	request := q.Locate
	request.ReplyTo = kit.AddressFor("scrape", func(m any) {
		answer := leaderResponse{query: q}
		switch m := m.(type) {
		case Located:
			answer.Located = m
		case link.Returned:
			if _, answer.Err = queryMethod.Result(m); answer.Err == nil {
				answer.Backlogs, answer.Err = decodeBacklogs(m.Body, len(q.Positions))
			}
		}
		answers <- answer
	})
	if q.node == p.options.NodeID {
		p.options.Exporter.Tell(request)
	} else {
		queryMethod.Send(p.options.Links, q.node, q.Locate, request.ReplyTo, 0)
	}
}
