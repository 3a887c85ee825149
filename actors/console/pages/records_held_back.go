package pages

import (
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
)

// uncommittedParameter in a URL asks for the records of open and aborted transactions too.
const uncommittedParameter = "uncommitted"

func (v *pageRequest) readsUncommitted() bool { return v.query.Has(uncommittedParameter) }

// heldBack returns the partitions of a topic in which open transactions hide records from this request. It
// looks at one partition or, if only is negative, at all.
func (v *pageRequest) heldBack(topic kadm.TopicDetail, only int64) ([]transactions.Blocked, error) {
	if v.readsUncommitted() {
		return nil, nil
	}
	if only >= 0 {
		topic.Partitions = kadm.PartitionDetails{int32(only): topic.Partitions[int32(only)]}
	}
	return resultOf(v, func(s *ops.Session) ([]transactions.Blocked, error) {
		client, err := s.Client()
		if err != nil {
			return nil, err
		}
		return transactions.FindBlocked(s, client, transactions.WithLeader(topic)).Blocked, nil
	})
}

// findHeldBack notes the open transactions at which the search stops. The live view gets past brief ones.
func (r *recordsShown) findHeldBack(v *pageRequest, topic kadm.TopicDetail, live bool) error {
	only, err := numberField("Partition", r.Asked.Partition, 0, int64(len(topic.Partitions)-1))
	if err != nil {
		return err
	}
	if r.HeldBack, err = v.heldBack(topic, only); live {
		r.HeldBack = transactions.Lasting(r.HeldBack)
	}
	for _, text := range transactions.Sentences(r.HeldBack) {
		v.note(text + ".")
	}
	r.UncommittedLink = v.path + linkWith(v.query, uncommittedParameter, "1", "at")
	return err
}

// whyNoRecord returns the error for a record that was not found.
func (v *pageRequest) whyNoRecord(name string, partition, offset int64) error {
	topic, err := v.topicDetail(name)
	if err != nil {
		return err
	}
	blocked, err := v.heldBack(topic, partition)
	if err != nil {
		return err
	}
	if len(blocked) > 0 && blocked[0].LastStable <= offset && offset < blocked[0].End {
		return notFound("Offset %d is held back. %s. Add ?%s=1 to the address to see it.",
			offset, blocked[0].Sentence(), uncommittedParameter)
	}
	aborted := " belongs to an aborted transaction,"
	if v.readsUncommitted() {
		aborted = ""
	}
	return notFound("%s has no record at offset %d of partition %d: it has expired, was compacted away,%s "+
		"or is a transaction marker.", name, offset, partition, aborted)
}
