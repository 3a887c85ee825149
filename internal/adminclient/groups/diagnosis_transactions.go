package groups

import (
	"fmt"

	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/internal/show"
)

// checkTransactions reports whether an open transaction holds back the records or the offsets of a partition.
func (d *diagnosis) checkTransactions(p *Position) bool {
	fetch, blocked := d.fetchOf(p), d.blocked[p.key()]
	if blocked == nil || blocked.Transaction.Brief() || !d.waitsAt(blocked.LastStable, p, fetch) {
		return d.checkPendingCommits(p, fetch)
	}
	d.add(Reason{
		Kind: OpenTransaction, Transaction: &blocked.Transaction, Advice: transactionAdvice(blocked.Transaction),
		Summary: "The " + blocked.Transaction.Phrase() + " holds back the records.",
	}, p, fmt.Sprintf("read_committed consumers stop at offset %d of %d", blocked.LastStable, blocked.End))
	// A group that nobody reads for, or that has not committed up to there, has a second reason.
	return fetch != nil && p.firstUnread() >= blocked.LastStable || fetch == nil && len(d.Members) > 0
}

// waitsAt reports whether the group has read a partition up to its last stable offset, and may stop there.
func (d *diagnosis) waitsAt(lastStable int64, p *Position, fetch *memberFetch) bool {
	switch {
	case d.Type == shareType: // Its isolation level is a config of the group, and shows only in its progress.
		return fetch.active() && fetch.Busy == 0 && p.Offset != nil && p.firstUnread() == lastStable
	case fetch != nil:
		return fetch.Committed && fetch.Offset >= lastStable
	}
	return p.next() <= lastStable && p.firstUnread() >= lastStable // Only read_uncommitted commits beyond it.
}

// checkPendingCommits reports whether a transaction has sent an offset for a partition and does not end. A
// consumer that takes the partition over then waits for that offset (KIP-447).
func (d *diagnosis) checkPendingCommits(p *Position, fetch *memberFetch) bool {
	pending := d.pending[p.key()]
	if pending == nil || fetch.active() && !d.isStalled(p) {
		return false
	}
	owner := transactions.Transaction{
		ID: d.transactionalIDs[pending.ProducerID], State: transactions.Ongoing, ProducerID: pending.ProducerID,
		ProducerEpoch: -1,
	}
	name := fmt.Sprintf("%s (producer %d)", show.Text(owner.ID), owner.ProducerID)
	if owner.ID == "" {
		owner.State, name = transactions.Unknown, fmt.Sprint("of producer ", owner.ProducerID)
	}
	d.add(Reason{
		Kind: OpenTransaction, Transaction: &owner, Advice: transactionAdvice(owner),
		Summary: "The open transaction " + name + " has sent offsets for the group and has not ended.",
	}, p, "pending for "+roughly(pending.Age)+"; a consumer that starts here waits for it")
	return fetch != nil || len(d.Members) > 0
}

// overdueCommits returns the oldest pending commit of each partition, unless it is recent.
func overdueCommits(all []evidence.PendingCommit) map[topicPartition]*evidence.PendingCommit {
	oldest := map[topicPartition]*evidence.PendingCommit{}
	for i, pending := range all {
		for _, p := range pending.Partitions {
			at := topicPartition{p.Topic, p.Partition}
			if pending.Age >= minPatience && (oldest[at] == nil || oldest[at].Age < pending.Age) {
				oldest[at] = &all[i]
			}
		}
	}
	return oldest
}

func transactionAdvice(t transactions.Transaction) string {
	return "Restart its producer, wait for its timeout, or abort it. See: " + t.Command()
}
