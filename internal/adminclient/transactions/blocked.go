package transactions

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// maxSentences is how many blocked partitions Sentences names.
const maxSentences = 5

// Blocked is a partition whose last stable offset is below its end, so that read_committed consumers cannot
// read all of it.
type Blocked struct {
	Topic       string      `json:"topic"`
	Partition   int32       `json:"partition"`
	LastStable  int64       `json:"last_stable_offset"`
	End         int64       `json:"end"`
	Transaction Transaction `json:"transaction"` // the oldest open one, without its partitions
}

func (b Blocked) key() topicPartition { return topicPartition{b.Topic, b.Partition} }

// Sentence says where consumers stop and why, in words that are safe for a terminal.
func (b Blocked) Sentence() string {
	return fmt.Sprintf("%s-%d: read_committed consumers stop at offset %d of %d, behind the %s",
		show.Text(b.Topic), b.Partition, b.LastStable, b.End, b.Transaction.Phrase())
}

// Command returns the command that tells more about the transaction.
func (b Blocked) Command() string { return b.Transaction.Command() }

// Sentences returns the sentences of the first few partitions, and one that counts the others.
func Sentences(blocked []Blocked) (sentences []string) {
	for _, b := range blocked[:min(len(blocked), maxSentences)] {
		sentences = append(sentences, b.Sentence())
	}
	if more := len(blocked) - maxSentences; more > 0 {
		sentences = append(sentences,
			"open transactions hold back "+show.Counted(more, "more partition", "more partitions"))
	}
	return sentences
}

// Lasting returns the partitions whose transactions are not known to be brief.
func Lasting(blocked []Blocked) []Blocked {
	return slices.DeleteFunc(slices.Clone(blocked), func(b Blocked) bool { return b.Transaction.Brief() })
}

// Note writes the sentences about blocked partitions, and then what follows from them and the command that
// tells more. It writes nothing if there are none.
func Note(s *ops.Session, blocked []Blocked, consequence string) {
	if len(blocked) == 0 {
		return
	}
	for _, sentence := range Sentences(blocked) {
		s.Note("%s", sentence)
	}
	s.Note("%s See: %s", consequence, CommandFor(blocked))
}

// CommandFor returns the command that tells more about the transactions of at least one blocked partition.
func CommandFor(blocked []Blocked) string {
	command := blocked[0].Command()
	if slices.ContainsFunc(blocked, func(b Blocked) bool { return b.Command() != command }) {
		return listCommand
	}
	return command
}

// Stability is the result of FindBlocked.
type Stability struct {
	Blocked []Blocked // sorted by topic and partition
	Err     error     // why the last stable offset of some partitions is unknown

	states map[topicPartition]*partitionState
}

// LastStable returns the last stable offset of a partition, or nil if it is unknown.
func (s *Stability) LastStable(topic string, partition int32) *int64 {
	if state := s.states[topicPartition{topic, partition}]; state != nil {
		return &state.lastStable
	}
	return nil
}

// At returns what holds back a partition, or nil if nothing is known to.
func (s *Stability) At(topic string, partition int32) *Blocked {
	i, found := slices.BinarySearchFunc(s.Blocked, topicPartition{topic, partition},
		func(b Blocked, wanted topicPartition) int { return b.key().compare(wanted) })
	if !found {
		return nil
	}
	return &s.Blocked[i]
}

// FindBlocked returns the last stable offsets of partitions, and the transactions that hold them back.
// Without open transactions it costs two ListOffsets requests for each leader. Callers should leave out
// partitions without a leader, for which it would wait some seconds.
//
// The last stable offset needs DESCRIBE on the topic, the producer READ on the topic, and the rest DESCRIBE
// on the transactional id. What the user may not know is in the state Unknown.
func FindBlocked(s *ops.Session, client *kgo.Client, partitions map[string][]int32) *Stability {
	c, found := cluster{s, client}, new(Stability)
	found.states, found.Err = c.scan(partitions)
	add := func(p topicPartition, t Transaction) {
		t.Partitions = nil
		state := found.states[p]
		found.Blocked = append(found.Blocked, Blocked{p.topic, p.partition, state.lastStable, state.end, t})
	}
	var holders []openTransaction
	for p, state := range found.states {
		if state.err != nil {
			add(p, Transaction{State: Unknown, ProducerID: -1, ProducerEpoch: -1, Reason: whyUnnamed(state.err)})
		} else if len(state.open) > 0 {
			holders = append(holders, oldest(state.open))
		}
	}
	for _, t := range c.ownersOf(holders) {
		for _, p := range t.Partitions {
			if p.open != nil {
				add(p.key(), t)
			}
		}
	}
	slices.SortFunc(found.Blocked, func(a, b Blocked) int { return a.key().compare(b.key()) })
	return found
}

// WithLeader returns the partitions of topics that have a leader, for FindBlocked.
func WithLeader(topics ...kadm.TopicDetail) map[string][]int32 {
	partitions := map[string][]int32{}
	for _, topic := range topics {
		for number, partition := range topic.Partitions {
			if partition.Leader >= 0 {
				partitions[topic.Topic] = append(partitions[topic.Topic], number)
			}
		}
	}
	return partitions
}

// whyUnnamed words the error of DescribeProducers.
func whyUnnamed(err error) string {
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return "only those who may read the topic see its producers"
	}
	return err.Error()
}
