package transactions

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/admintag"
)

// describeBatch is how many transactional ids one round of DescribeTransactions requests has at most.
const describeBatch = 2000

// maxFilteredID is the length of the longest id whose pattern a broker accepts.
const maxFilteredID = 2000

var (
	errNoAnswer = errors.New("the node that knows does not answer")
	errHidden   = errors.New("you may not describe its transactional id")
	errUnproven = errors.New("no transactional id that you may describe has this producer")
)

// listing is the merged result of ListTransactions on all nodes.
type listing struct {
	coordinators map[string]int32 // by transactional id
	err          error            // why coordinators may be missing
	hidden       bool             // ACLs hide some of the ids
	covered      bool             // all nodes have reported their admintag.Coverage
	answered     bool             // some node has answered
}

// doubt returns why an id that is not listed may exist all the same, or nil if it does not.
func (l *listing) doubt() error {
	switch {
	case l.err != nil:
		return l.err
	case l.hidden:
		return errHidden
	case !l.covered:
		return errUnproven
	}
	return nil
}

// filter selects transactional ids. An empty field selects all.
type filter struct {
	states    []string
	producers []int64
	id        string // Brokers that know no patterns (KIP-1152) ignore it.
}

// list returns the transactional ids that a filter selects.
func (c cluster) list(f filter) *listing {
	request := kmsg.NewPtrListTransactionsRequest()
	request.StateFilters, request.ProducerIDFilters = f.states, f.producers
	if f.id != "" && len(f.id) <= maxFilteredID && utf8.ValidString(f.id) {
		request.TransactionalIDPattern = new(regexp.QuoteMeta(f.id))
	}
	admintag.Coverage{}.AddTo(&request.UnknownTags)
	return mergeListings(c.requestSharded(request))
}

func mergeListings(shards []kgo.ResponseShard) *listing {
	l := &listing{coordinators: map[string]int32{}, covered: len(shards) > 0}
	total, listers := 0, map[int32]int{} // listers counts the nodes that have listed each partition
	for _, shard := range shards {
		response, _ := shard.Resp.(*kmsg.ListTransactionsResponse)
		err := shard.Err
		if err == nil {
			err = kerr.ErrorForCode(response.ErrorCode)
		}
		if err != nil {
			l.err = fmt.Errorf("node %d does not list its transactions: %w", shard.Meta.NodeID, err)
			continue
		}
		for _, state := range response.TransactionStates {
			l.coordinators[state.TransactionalID] = shard.Meta.NodeID
		}
		coverage, found := admintag.FindCoverage(&response.UnknownTags)
		l.answered, l.covered, l.hidden = true, l.covered && found, l.hidden || coverage.Hidden
		total = max(total, coverage.Total)
		for _, partition := range coverage.Partitions {
			listers[partition]++
		}
	}
	for partition := int32(0); l.err == nil && l.covered && int(partition) < total; partition++ {
		if listers[partition] != 1 { // Of two coordinators, one is deposed and may be out of date.
			l.err = fmt.Errorf("partition %d of __transaction_state has no settled coordinator", partition)
		}
	}
	return l
}

// describe returns the transactions of listed ids. If some are missing, it sets the error of the listing.
func (c cluster) describe(l *listing, ids []string) (described []Transaction) {
	for batch := range slices.Chunk(ids, describeBatch) {
		request := kmsg.NewPtrDescribeTransactionsRequest()
		request.TransactionalIDs = batch
		for _, shard := range c.requestSharded(request) {
			if shard.Err != nil {
				l.err = fmt.Errorf("a coordinator does not describe its transactions: %w", shard.Err)
				continue
			}
			for _, state := range shard.Resp.(*kmsg.DescribeTransactionsResponse).TransactionStates {
				err := kerr.ErrorForCode(state.ErrorCode)
				if err == nil {
					described = append(described, transactionOf(&state, shard.Meta.NodeID, time.Now()))
				}
				if err == nil && l.coordinators[state.TransactionalID] != shard.Meta.NodeID {
					err = errors.New("its coordinator is moving")
				}
				if err != nil && !errors.Is(err, kerr.TransactionalIDNotFound) { // It may just have expired.
					l.err = fmt.Errorf("transactional id %q: %w", state.TransactionalID, err)
				}
			}
		}
	}
	return described
}

func transactionOf(state *kmsg.DescribeTransactionsResponseTransactionState, coordinator int32,
	now time.Time,
) Transaction {
	t := Transaction{
		ID: state.TransactionalID, State: state.State, ProducerID: state.ProducerID,
		ProducerEpoch: int32(state.ProducerEpoch), Coordinator: &coordinator,
		TimeoutMillis: new(state.TimeoutMillis),
	}
	if state.StartTimestamp >= 0 {
		t.Started = new(time.UnixMilli(state.StartTimestamp).UTC())
	}
	if t.Started != nil && t.IsOpen() {
		t.AgeSeconds = new(max(0, now.Sub(*t.Started).Round(time.Millisecond).Seconds()))
	}
	for _, topic := range state.Topics {
		for _, partition := range topic.Partitions {
			t.Partitions = append(t.Partitions, Partition{Topic: topic.Topic, Partition: partition})
		}
	}
	sortPartitions(t.Partitions)
	return t
}

func (p Partition) key() topicPartition { return topicPartition{p.Topic, p.Partition} }

func sortPartitions(partitions []Partition) {
	slices.SortFunc(partitions, func(a, b Partition) int { return a.key().compare(b.key()) })
}

// partition returns the entry of a partition that takes part in the transaction, or nil.
func (t *Transaction) partition(wanted topicPartition) *Partition {
	i, found := slices.BinarySearchFunc(t.Partitions, wanted, func(p Partition, wanted topicPartition) int {
		return p.key().compare(wanted)
	})
	if !found {
		return nil
	}
	return &t.Partitions[i]
}
