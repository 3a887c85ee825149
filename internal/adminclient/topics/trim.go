package topics

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Trim deletes the oldest records of topics by advancing their log start offsets (DeleteRecords, KIP-107).
type Trim struct {
	Topics     []string // Names, or patterns such as orders-*.
	Before     string   // The position of the first record to keep, for ops.ParsePosition.
	Partitions []int32  // None means all.
	DryRun     bool     // Only print the plan.
	Yes        bool     // Skip the confirmation.
}

// trimming is the plan for one partition, and later its result.
type trimming struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Start     int64  `json:"start"`
	NewStart  int64  `json:"new_start"`
	End       int64  `json:"end"`
	Records   int64  `json:"records"` // It includes transaction markers and compacted offsets.
	Trimmed   bool   `json:"trimmed"`
	Error     string `json:"error,omitempty"`
}

func (t *trimming) String() string {
	return fmt.Sprintf("partition %d of topic %s", t.Partition, quoted(t.Topic))
}

// Run shows the plan, asks, and deletes the planned records. Records that arrive meanwhile are kept.
func (t *Trim) Run(s *ops.Session) error { return s.Perform(t, t.Yes) }

// Plan implements ops.Change.
func (t *Trim) Plan(s *ops.Session) (*ops.Plan, error) {
	before, err := ops.ParsePosition(t.Before, time.Now())
	switch {
	case err != nil:
		return nil, fmt.Errorf("--before: %w", err)
	case len(t.Topics) == 0:
		return nil, ops.Misuse("no topic is named")
	case before.Kind == ops.AtDefault:
		return nil, ops.Misuse("say which records to delete: --before OFFSET, --before TIME or --all")
	}
	client, err := s.Admin()
	if err != nil {
		return nil, err
	}
	found, err := matchUnguarded(s, client, t.Topics, guardTest(s, client))
	if err != nil {
		return nil, err
	}
	logs, err := t.listLogs(s, client, found)
	if err != nil {
		return nil, err
	}
	if err := planTrim(s, client, namesOf(found), logs, before); err != nil {
		return nil, err
	}
	refused := refuseUntrimmable(s, client, found, logs)
	if err := noteTrimmedTransactions(s, found, logs); err != nil {
		return nil, err
	}
	changes := slices.DeleteFunc(slices.Clone(logs), func(one *trimming) bool { return one.Records == 0 })
	plan := &ops.Plan{
		Question: "Delete " + trimSummary(s.Printer, changes) + "?", Final: len(changes) > 0 && !t.DryRun,
		Send: func() error { return errors.Join(refused, t.send(s, client, logs, changes)) },
	}
	for _, topic := range found {
		plan.State = show.Digest(plan.State, topic.Topic, topic.ID)
	}
	if !s.JSON {
		plan.Print = func() error { return printTrimPlan(s, logs) }
	}
	return plan, nil
}

// send carries out the changes, which are those of the logs that lose records, and prints the result.
func (t *Trim) send(s *ops.Session, client *kadm.Client, logs, changes []*trimming) (err error) {
	if len(changes) > 0 && !t.DryRun {
		err = deleteRecords(s, client, changes)
	}
	switch {
	case s.JSON:
		return errors.Join(err, s.Value(logs))
	case t.DryRun:
		return s.Line("%s would be deleted", trimSummary(s.Printer, changes))
	}
	done := slices.DeleteFunc(changes, func(one *trimming) bool { return !one.Trimmed })
	return errors.Join(err, s.Line("%s deleted", trimSummary(s.Printer, done)))
}

// listLogs returns the chosen partitions with their start and end offsets. It fails unless all are known.
func (t *Trim) listLogs(s *ops.Session, client *kadm.Client, topics []kadm.TopicDetail) ([]*trimming, error) {
	now := new(sample)
	if err := now.listOffsets(s.Context, client, namesOf(topics)); err != nil {
		return nil, err
	}
	var plan []*trimming
	for _, topic := range topics {
		numbers := t.Partitions
		if len(numbers) == 0 {
			numbers = topic.Partitions.Numbers()
		}
		for _, number := range slices.Compact(slices.Sorted(slices.Values(numbers))) {
			if _, exists := topic.Partitions[number]; !exists {
				return nil, ops.Misuse("topic %s has no partition %d, only 0 to %d",
					quoted(topic.Topic), number, len(topic.Partitions)-1)
			}
			one := &trimming{Topic: topic.Topic, Partition: number}
			start, end := offset(now.starts, one.Topic, number), offset(now.ends, one.Topic, number)
			if start == nil || end == nil {
				return nil, fmt.Errorf("nothing was deleted, since the offsets of %s are unknown: %s",
					one, now.whyNoOffset(&topic))
			}
			one.Start, one.End = *start, *end
			plan = append(plan, one)
		}
	}
	return plan, nil
}

// planTrim sets the new start offset of each partition.
func planTrim(
	s *ops.Session, client *kadm.Client, names []string, plan []*trimming, before ops.Position,
) (err error) {
	highest := int64(0)
	for _, one := range plan {
		highest = max(highest, one.End)
	}
	var byTime kadm.ListedOffsets
	if before = before.Resolve(highest); before.Kind == ops.AtTime {
		if before.Time.After(time.Now()) {
			return ops.Misuse("--before: %s is in the future; --all deletes all records",
				before.Time.UTC().Format(time.RFC3339))
		}
		s.Note("Records from %s on are kept, and so is an older one that follows them in its partition.",
			show.Ago(before.Time))
		if byTime, err = client.ListOffsetsAfterMilli(s.Context, before.Time.UnixMilli(), names...); !partial(err) {
			return err
		}
	}
	for _, one := range plan {
		wanted := before.Offset
		switch before.Kind {
		case ops.AtEnd:
			wanted = one.End
		case ops.AtTime:
			found := offset(byTime, one.Topic, one.Partition)
			if found == nil {
				return fmt.Errorf("nothing was deleted, since the time was not found in %s: %w",
					one, cmp.Or(byTime[one.Topic][one.Partition].Err, err, errNoResponse))
			}
			wanted = min(*found, one.End)
		}
		if wanted > one.End {
			return ops.Misuse("--before: offset %d is past the end of %s, which is %d; "+
				"choose partitions with --partition, or delete all records with --all", wanted, one, one.End)
		}
		one.NewStart = max(wanted, one.Start)
		one.Records = one.NewStart - one.Start
	}
	return nil
}

var (
	errCompacted = ops.Refused(kerr.PolicyViolation,
		"only topics whose cleanup.policy includes delete can be trimmed")
	errInternal   = ops.Refused(kerr.InvalidTopicException, "internal topics cannot be trimmed")
	errNoResponse = errors.New("its leader did not answer")
)

// refuseUntrimmable takes the deletions that the brokers would refuse out of the plan, so that the question
// and a dry run count only the others. It returns one error for each such topic.
func refuseUntrimmable(
	s *ops.Session, client *kadm.Client, topics []kadm.TopicDetail, plan []*trimming,
) error {
	configs, _ := optionalConfigs(s, client, namesOf(topics)) // Without them, the brokers refuse later.
	forbidsDelete := func(c Config) bool {
		return c.Key == "cleanup.policy" && !strings.Contains(c.Value, "delete")
	}
	causes := map[string]error{}
	var problems []error
	for _, topic := range topics {
		switch {
		case topic.IsInternal:
			causes[topic.Topic] = errInternal
		case slices.ContainsFunc(configs[topic.Topic], forbidsDelete):
			causes[topic.Topic] = errCompacted
		default:
			continue
		}
		problems = append(problems, fmt.Errorf("topic %s: %w", quoted(topic.Topic), causes[topic.Topic]))
	}
	for _, one := range plan {
		if cause := causes[one.Topic]; cause != nil {
			one.NewStart, one.Records, one.Error = one.Start, 0, cause.Error()
		}
	}
	return errors.Join(problems...)
}

func printTrimPlan(s *ops.Session, plan []*trimming) error {
	groups, err := consumersOf(s)
	if err != nil {
		return err
	}
	groups.noteGaps(s)
	table := s.Table("TOPIC", "PARTITION", "START", "NEW START", "END", "TO DELETE", "READ BY")
	for _, one := range plan {
		table.Row(one.Topic, one.Partition, countCell(&one.Start), countCell(&one.NewStart), countCell(&one.End),
			recordsCell(s.Printer, &one.Records), show.Marked(groups.names(one.Topic), s.Odd))
	}
	return table.End()
}

// deleteRecords carries out changes, notes the result in each, and returns the errors of all that failed.
func deleteRecords(s *ops.Session, client *kadm.Client, changes []*trimming) error {
	var offsets kadm.Offsets
	for _, one := range changes {
		offsets.AddOffset(one.Topic, one.Partition, one.NewStart, -1)
	}
	responses, failed := client.DeleteRecords(s.Context, offsets)
	var problems []error
	for _, one := range changes {
		response, answered := responses.Lookup(one.Topic, one.Partition)
		err := response.Err
		switch {
		case !answered:
			err = fmt.Errorf("it is unknown whether records were deleted: %w", cmp.Or(failed, errNoResponse))
		case errors.Is(err, kerr.PolicyViolation):
			err = errCompacted
		}
		if one.Trimmed = err == nil; err != nil {
			one.Error = err.Error()
			problems = append(problems, fmt.Errorf("%s: %w", one, err))
		}
	}
	return errors.Join(problems...)
}

func trimSummary(p *show.Printer, changes []*trimming) string {
	records := int64(0)
	for _, one := range changes {
		records += one.Records
	}
	if records == 0 {
		return "no records"
	}
	return p.Wording(show.Counted(records, "record", "records"), show.RecordsAtMost(records)) + " of " +
		show.Counted(len(changes), "partition", "partitions")
}
