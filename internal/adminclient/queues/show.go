package queues

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/internal/show"
)

// Rules say how one group gets the jobs of a queue.
type Rules struct {
	Topic         string `json:"topic"`
	Group         string `json:"group"`
	Ordered       bool   `json:"ordered"`
	BackoffMillis int64  `json:"backoff_ms"`
	DeadLetters   string `json:"dead_letter_topic"`
}

func rulesOf(topic, group string, queue *kafkaconfig.Queue, deadLetters string) Rules {
	return Rules{topic, group, queue.Ordered, queue.Backoff.Milliseconds(), deadLetters}
}

// Queue has the jobs of one group in a queue. What is unknown is nil, and Problem says why.
type Queue struct {
	Rules
	Ready     *int64 `json:"ready"`
	Running   *int64 `json:"running"`
	Waiting   *int64 `json:"waiting"` // the sum of the next three
	Scheduled *int64 `json:"scheduled"`
	Retrying  *int64 `json:"retrying"`
	Blocked   *int64 `json:"blocked"`
	Unread    *int64 `json:"unread"` // see admintag.Jobs
	Dead      *int64 `json:"dead"`   // the records of the dead-letter topic

	OldestSeconds *float64 `json:"oldest_seconds"` // for how long the oldest unfinished job has been due
	Problem       string   `json:"problem,omitempty"`
}

// Show counts the jobs of queues.
type Show struct {
	Topics []string // None means all queues.
	// Now takes the counts that the leaders have, and does not wait while they are reading new jobs.
	Now bool
}

// Run prints a row for each group of each queue. It fails if a count is unknown.
func (q *Show) Run(s *ops.Session) error {
	queues, err := q.Result(s)
	if err != nil {
		return err
	}
	var problems []error
	for _, one := range queues {
		if one.Problem != "" {
			problems = append(problems, fmt.Errorf("queue %s: %s", one.Topic, one.Problem))
		}
	}
	if s.JSON {
		return errors.Join(append(problems, s.Value(queues))...)
	}
	table := s.Table("QUEUE", "GROUP", "ORDER", "READY", "RUNNING", "WAITING", "DEAD", "OLDEST")
	count := func(n *int64) show.Cell { return show.Optional(n, show.Count, "-") }
	age := func(seconds float64) string { return show.Time(time.Duration(seconds * float64(time.Second))) }
	for _, one := range queues {
		order := map[bool]string{false: "any", true: "by key"}[one.Ordered]
		table.Row(one.Topic, one.Group, order, count(one.Ready),
			count(one.Running), count(one.Waiting), count(one.Dead), show.Optional(one.OldestSeconds, age, "-"))
	}
	problems = append(problems, table.End())
	for _, one := range queues {
		sharesLetters := func(other Queue) bool {
			return other.DeadLetters == one.DeadLetters && other.Rules != one.Rules
		}
		isShared := slices.ContainsFunc(queues, sharesLetters) || !strings.Contains(one.DeadLetters, one.Topic)
		if one.Dead != nil && *one.Dead > 0 && isShared {
			s.Note("Note: the dead jobs of %s are all records of %s, which other queues may share.", one.Topic,
				one.DeadLetters)
		}
		if one.Unread != nil && *one.Unread > 0 {
			s.Note("Note: up to %s more jobs of %s follow those that are counted for %s.", show.Count(*one.Unread),
				one.Topic, one.Group)
		}
	}
	return errors.Join(problems...)
}

// Result returns the queues, by topic and group.
func (q *Show) Result(s *ops.Session) ([]Queue, error) {
	c, err := connect(s)
	if err != nil {
		return nil, err
	}
	found, err := c.find(q.Topics)
	if err != nil {
		return nil, err
	}
	queues, patience := []Queue{}, time.Now()
	if !q.Now {
		patience = patience.Add(settleTime)
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		config := kafkaconfig.QueueOf(found[name])
		for _, member := range config.Groups {
			one := Queue{Rules: rulesOf(name, member, config, "")}
			if err := errors.Join(c.countJobs(&one, patience), c.countDead(&one)); err != nil {
				one.Problem = err.Error()
			}
			queues = append(queues, one)
		}
	}
	return queues, s.Context.Err()
}

// find returns the configs of queues by topic. Without names, it returns all whose configs the user may read.
func (c *cluster) find(names []string) (map[string]map[string]string, error) {
	isAll := len(names) == 0
	if isAll {
		topics, err := c.admin.ListTopics(c.Context)
		if err != nil {
			return nil, err
		}
		names = topics.Names()
	}
	var resources []resource
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		resources = append(resources, topic(name))
	}
	all, err := c.describeAll(resources...)
	if err != nil {
		return nil, err
	}
	found := map[string]map[string]string{}
	for _, r := range resources {
		one := all[r.name]
		isMissing := errors.Is(one.err, kerr.UnknownTopicOrPartition)
		switch {
		case kafkaconfig.IsQueue(one.values):
			found[r.name] = one.values
		case isAll && (one.err == nil || isMissing || errors.Is(one.err, kerr.TopicAuthorizationFailed)):
		case one.err == nil || isMissing:
			return nil, fmt.Errorf("there is no queue %s; queue create makes one", show.Text(r.name))
		default:
			return nil, one.err
		}
	}
	return found, nil
}

var errNotCounted = errors.New("a leader does not count its jobs, as for a topic that is being copied")

// countJobs asks the leaders until all have read their new jobs, or until a time.
func (c *cluster) countJobs(q *Queue, until time.Time) error {
	jobs, err := c.askLeaders(q.Topic, q.Group)
	for (jobs.IsReading || errors.Is(err, errNotCounted) || kerr.IsRetriable(err)) && time.Now().Before(until) &&
		backoff.Sleep(c.Context, settlePoll) == nil {
		jobs, err = c.askLeaders(q.Topic, q.Group)
	}
	if err != nil {
		return err
	}
	q.Ready, q.Running, q.Waiting, q.Unread = &jobs.Ready, &jobs.Running, new(jobs.Waiting()), &jobs.Unread
	q.Scheduled, q.Retrying, q.Blocked = &jobs.Scheduled, &jobs.Retrying, &jobs.Blocked
	if jobs.Oldest != 0 {
		q.OldestSeconds = new(jobs.Age(time.Now()).Seconds())
	}
	return nil
}

func (c *cluster) askLeaders(name, group string) (sum admintag.Jobs, err error) {
	answers, err := c.listEnds(name, admintag.JobsTag, group)
	for _, p := range answers {
		var jobs admintag.Jobs
		if !admintag.JobsTag.Read(&p.UnknownTags, &jobs) {
			return sum, cmp.Or(kerr.ErrorForCode(p.ErrorCode), errNotCounted)
		}
		sum = sum.Plus(jobs)
	}
	return sum, err
}

// listEnds asks for the end offset of each partition of a topic, with a tagged field.
func (c *cluster) listEnds(name string, tag admintag.JSONTag, value any,
) (answers []kmsg.ListOffsetsResponseTopicPartition, err error) {
	topics, err := c.admin.ListTopics(c.Context, name)
	if err = cmp.Or(err, topics[name].Err); err != nil {
		return nil, err
	}
	request := requests.ListOffsets(requests.ReadUncommitted)
	for i, index := range topics[name].Partitions.Numbers() {
		requests.AddListed(request, name, index, requests.LogEnd)
		tag.Set(&request.Topics[0].Partitions[i].UnknownTags, value)
	}
	for _, shard := range c.client.RequestSharded(c.Context, request) {
		if shard.Err != nil {
			return nil, shard.Err
		}
		for _, answer := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
			answers = append(answers, answer.Partitions...)
		}
	}
	return answers, nil
}

func (c *cluster) countDead(q *Queue) error {
	configs, err := c.describe(group(q.Group))
	if q.DeadLetters = configs[kafkaconfig.ShareDeadLetters]; err != nil || q.DeadLetters == "" {
		return err
	}
	answers, err := c.listEnds(q.DeadLetters, admintag.RecordsTag, true)
	if err != nil {
		return explainMissing(q.DeadLetters, topic(q.DeadLetters).failed(err))
	}
	var sum int64
	for _, p := range answers {
		var letters int64
		if !admintag.RecordsTag.Read(&p.UnknownTags, &letters) {
			return topic(q.DeadLetters).failed(cmp.Or(kerr.ErrorForCode(p.ErrorCode), errNotCounted))
		}
		sum += letters
	}
	q.Dead = &sum
	return nil
}
