package topics

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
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

	readBy string
}

// Run shows what is in the topics, asks, and deletes them.
func (d *Delete) Run(s *ops.Session) error {
	client, err := s.Admin()
	if err != nil {
		return err
	}
	found, err := matchUnguarded(s, client, d.Topics, guardTest(s, client))
	if err != nil {
		return err
	}
	now, err := takeSample(s, client, found)
	if err != nil {
		return err
	}
	names := namesOf(found)
	groups, err := consumersOf(s)
	if err != nil {
		return err
	}
	topics, described := make([]deletion, len(found)), describeAll(found, nil, now)
	for i, one := range described {
		topics[i] = deletion{Summary: one, readBy: groups.names(one.Name)}
		topics[i].Groups, topics[i].AtLeast = groups.in(one.Name)
	}
	if !s.JSON {
		now.noteUnknown(s, found, described)
		groups.noteGaps(s)
		if err := printDeletions(s, topics); err != nil {
			return err
		}
	}
	question := fmt.Sprintf("Delete %s with all records?", show.Counted(len(topics), "topic", "topics"))
	if err := s.Confirm(d.Yes, question); err != nil {
		return err
	}
	answers, err := client.DeleteTopics(s.Context, names...)
	if err != nil {
		return err
	}
	return report(s, topics, answers)
}

func report(s *ops.Session, topics []deletion, answers kadm.DeleteTopicResponses) error {
	deleted, problems := []deletion{}, []error(nil)
	for _, one := range topics {
		answer, answered := answers[one.Name]
		switch err := ops.Refused(answer.Err, answer.ErrMessage); {
		case !answered:
			problems = append(problems,
				fmt.Errorf("topic %s: the cluster did not say whether it was deleted", quoted(one.Name)))
		case err != nil:
			problems = append(problems, fmt.Errorf("topic %s: %w", quoted(one.Name), err))
		default:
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
		table.Row(one.Name, one.Partitions, recordsCell(s.Printer, one.Records), bytesCell(one.Bytes),
			show.Marked(one.readBy, s.Odd))
	}
	return table.End()
}
