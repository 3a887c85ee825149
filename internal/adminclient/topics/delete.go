package topics

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/show"
)

// Delete removes topics.
type Delete struct {
	Topics []string // Names, or patterns such as orders-*.
	Yes    bool     // Skip the confirmation.
}

// deletion describes a topic that is about to be deleted.
type deletion struct {
	Summary
	Groups  []reader `json:"groups"`                    // null: the user may not see them
	AtLeast bool     `json:"groups_at_least,omitempty"` // some groups could not be asked

	id     kadm.TopicID
	readBy string
}

// Run shows what is in the topics, asks, and deletes them.
func (d *Delete) Run(s *ops.Session) error { return s.Perform(d, d.Yes) }

// Plan leaves out the topics that the cluster refuses to delete. They fail the change after the others.
func (d *Delete) Plan(s *ops.Session) (*ops.Plan, error) {
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	admin := kadm.NewClient(client)
	found, err := matchUnguarded(s, admin, d.Topics, guardTest(s, admin))
	if err != nil {
		return nil, err
	}
	found, refused := deletable(s, client, found)
	if len(found) == 0 {
		return nil, refused
	}
	_, now, err := takeSamples(s, client, found, false)
	if err != nil {
		return nil, err
	}
	groups, err := consumersOf(s)
	if err != nil {
		return nil, err
	}
	named := ops.Named(namesOf(found), "topic", "topics")
	plan := &ops.Plan{
		Question: "Delete " + named + "?", Verb: "Delete for good", Final: true,
		Word: found[0].Topic, Done: named + " was deleted.",
	}
	topics, described := make([]deletion, len(found)), describeAll(found, nil, now)
	for i, one := range described {
		topics[i] = deletion{Summary: one, id: found[i].ID, readBy: groups.names(one.Name)}
		topics[i].Groups, topics[i].AtLeast = groups.in(one.Name)
		plan.Facts = append(plan.Facts, topics[i].facts()...)
		plan.State = show.Digest(plan.State, one.Name, one.ID, one.Records != nil && *one.Records == 0)
	}
	if !s.JSON {
		now.noteUnknown(s, found, described)
		groups.noteGaps(s)
		plan.Print = func() error { return printDeletions(s, topics) }
	}
	plan.Send = func() error { return errors.Join(deleteTopics(s, client, topics), refused) }
	return plan, nil
}

// deletable returns the topics whose deletion the cluster does not refuse in advance, and the refusals.
func deletable(s *ops.Session, client *kgo.Client, topics []kadm.TopicDetail) ([]kadm.TopicDetail, error) {
	response, err := admintag.ValidateDeletion(namesOf(topics)).RequestWith(s.Context, client)
	if err != nil {
		return nil, err
	}
	var problems []error
	refused := map[string]bool{}
	for _, one := range response.Topics {
		if err := ops.ErrorOf(one.ErrorCode, one.ErrorMessage); err != nil && one.Topic != nil {
			refused[*one.Topic] = true
			problems = append(problems, fmt.Errorf("topic %s: %w", quoted(*one.Topic), err))
		}
	}
	isRefused := func(topic kadm.TopicDetail) bool { return refused[topic.Topic] }
	return slices.DeleteFunc(topics, isRefused), errors.Join(problems...)
}

func (d *deletion) facts() []string {
	content := "Its records, which cannot be counted now,"
	if d.Records != nil && d.Bytes != nil {
		content = fmt.Sprintf("Its records, at most %s with %s on disk per replica,", show.Count(*d.Records),
			show.Bytes(*d.Bytes))
	}
	if d.Records != nil && d.Bytes != nil && d.RemoteBytes != nil {
		content += " and " + show.Bytes(*d.RemoteBytes) + " in the bucket,"
	}
	facts := []string{content + " will be gone. Nothing brings them back."}
	for _, one := range d.Groups {
		facts = append(facts, "Group "+one.Group+" consumes it.")
	}
	return facts
}

// deleteTopics names the topics by their ids, so that it cannot hit one that was created again meanwhile.
// Brokers from before topic ids get the names.
func deleteTopics(s *ops.Session, client *kgo.Client, topics []deletion) error {
	request := kmsg.NewPtrDeleteTopicsRequest()
	for _, one := range topics {
		key := kmsg.DeleteTopicsRequestTopic{TopicID: one.id}
		if one.id == (kadm.TopicID{}) {
			key.Topic = &one.Name
		}
		request.TopicNames, request.Topics = append(request.TopicNames, one.Name), append(request.Topics, key)
	}
	response, err := request.RequestWith(s.Context, client)
	if err != nil {
		return err
	}
	answers := map[any]error{} // The keys are ids and names.
	for _, one := range response.Topics {
		err := ops.ErrorOf(one.ErrorCode, one.ErrorMessage)
		if errors.Is(err, kerr.UnknownTopicID) {
			err = ops.Refused(kerr.UnknownTopicID, "it has been deleted already; a new topic of that name stays")
		}
		if one.Topic != nil {
			answers[*one.Topic] = err
		} else {
			answers[kadm.TopicID(one.TopicID)] = err
		}
	}
	deleted, problems := []deletion{}, []error(nil)
	for _, one := range topics {
		err, answered := answers[one.Name]
		if !answered {
			if err, answered = answers[one.id]; !answered {
				err = ops.ErrNoAnswer
			}
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("topic %s: %w", quoted(one.Name), err))
		} else {
			deleted = append(deleted, one)
		}
	}
	if s.JSON {
		return errors.Join(append(problems, s.Value(deleted))...)
	}
	if len(deleted) > 0 {
		problems = append(problems, s.Line("%s deleted", show.Counted(len(deleted), "topic", "topics")))
	}
	return errors.Join(problems...)
}

func printDeletions(s *ops.Session, topics []deletion) error {
	table := s.Table("TOPIC", "PARTITIONS", "RECORDS", sizeTitle(s.Printer), "READ BY")
	for _, one := range topics {
		table.Row(one.Name, one.Partitions, recordsCell(s.Printer, one.Records), bytesCell(one.TotalBytes),
			show.Marked(one.readBy, s.Odd))
	}
	return table.End()
}
