package topics

import (
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
)

// addTransactions adds the last stable offsets to topics, and the open transactions that hold them back.
// Brief transactions are left out unless all is set.
func addTransactions(s *ops.Session, topics []Summary, all bool) error {
	client, err := s.Client()
	if err != nil {
		return err
	}
	answering := map[string][]int32{}
	for _, topic := range topics {
		for _, p := range topic.details {
			if p.End != nil {
				answering[topic.Name] = append(answering[topic.Name], p.Partition)
			}
		}
	}
	found := transactions.FindBlocked(s, client, answering)
	if found.Err != nil {
		s.Note("Open transactions may be missing: %v", ops.Explain(found.Err))
	}
	for i := range topics {
		topic := &topics[i]
		for j := range topic.details {
			p := &topic.details[j]
			if p.LastStable = found.LastStable(topic.Name, p.Partition); p.LastStable != nil && p.End != nil {
				p.LastStable = new(min(*p.LastStable, *p.End)) // The end was read earlier.
			}
			if b := found.At(topic.Name, p.Partition); b != nil && (all || !b.Transaction.Brief()) {
				topic.Blocked = append(topic.Blocked, *b)
			}
		}
	}
	return nil
}

// noteTrimmedTransactions warns of the open transactions whose records a plan deletes.
func noteTrimmedTransactions(s *ops.Session, topics []kadm.TopicDetail, plan []*trimming) error {
	client, err := s.Client()
	if err != nil {
		return err
	}
	found := transactions.FindBlocked(s, client, transactions.WithLeader(topics...))
	var cut []transactions.Blocked
	for _, change := range plan {
		if b := found.At(change.Topic, change.Partition); b != nil && change.NewStart > b.LastStable {
			cut = append(cut, *b)
		}
	}
	transactions.Note(s, cut, "This deletes records that such consumers could not read yet. "+
		"The transaction stays open, and still holds back later records.")
	return nil
}
