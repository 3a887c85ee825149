package topics

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Create makes topics.
type Create struct {
	Words      []string // Topics, and configs as KEY=VALUE.
	Partitions int32    // -1 means the cluster's default.
	Replicas   int16    // -1 means the cluster's default.
	Missing    bool     // A topic that exists already is not an error.
	Yes        bool     // Do not ask before a topic that would lose its records at once.
}

// created is what is printed about a new topic.
type created struct {
	Name       string `json:"name"`
	Created    bool   `json:"created"` // false: it was there, with --if-missing
	Partitions int32  `json:"partitions,omitempty"`
	Replicas   int16  `json:"copies,omitempty"`
}

// Run creates as many of the topics as possible, and returns the errors of the others.
func (c *Create) Run(s *ops.Session) error { return s.Perform(c, c.Yes) }

// Plan implements ops.Change.
func (c *Create) Plan(s *ops.Session) (*ops.Plan, error) {
	names, configs, err := split(c.Words)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if isPattern(name) {
			return nil, ops.Misuse("%s is a pattern; a new topic needs a name", quoted(name))
		}
	}
	if c.Partitions == 0 || c.Partitions < -1 || c.Replicas == 0 || c.Replicas < -1 {
		return nil, ops.Misuse("a topic has at least one partition and one replica")
	}
	client, err := s.Admin()
	if err != nil {
		return nil, err
	}
	values := make(map[string]*string, len(configs))
	for key, value := range configs {
		values[key] = &value
	}
	plan := &ops.Plan{
		Question: "Create " + ops.Named(names, "topic", "topics") + "?", Verb: "Create",
		Done: ops.Named(names, "topic", "topics") + " was created.",
	}
	plan.Send = func() error {
		answers, err := client.CreateTopics(s.Context, c.Partitions, c.Replicas, values, names...)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(answers.Sorted(), func(r kadm.CreateTopicResponse) bool { return r.Err == nil }) {
			noteIgnored(s, configs)
		}
		return c.report(s, names, answers)
	}
	// Most topics need no question, and so no request to validate them: Send meets the same refusals.
	var risks ops.Plan
	if addNewTopicEffects(&risks, names[0], configs); !risks.Asks() {
		return plan, nil
	}
	answers, err := client.ValidateCreateTopics(s.Context, c.Partitions, c.Replicas, values, names...)
	for _, answer := range answers.Sorted() {
		if answer.Err == nil {
			addNewTopicEffects(plan, answer.Topic, configs)
		}
	}
	if plan.Asks() {
		plan.Word = names[0]
	}
	return plan, err
}

// addNewTopicEffects judges the retention of a new topic as a change of an empty one that keeps everything.
func addNewTopicEffects(plan *ops.Plan, name string, configs map[string]string) {
	policy := cmp.Or(configs[kafkaconfig.CleanupPolicy], kafkaconfig.PolicyDelete)
	var alter []kadm.AlterConfig
	for _, key := range []string{kafkaconfig.RetentionMillis, kafkaconfig.RetentionBytes} {
		if value, set := configs[key]; set {
			alter = append(alter, kadm.AlterConfig{Name: key, Value: &value})
		}
	}
	current := []Config{{Key: kafkaconfig.CleanupPolicy, Value: policy}}
	addEffects(plan, kadm.TopicDetail{Topic: name}, alter, current, new(logCounter))
}

func (c *Create) report(s *ops.Session, names []string, answers kadm.CreateTopicResponses) error {
	topics, problems := []created{}, []error(nil)
	for _, name := range names {
		answer, found := answers[name]
		switch {
		case !found:
			problems = append(problems,
				fmt.Errorf("topic %s: %w", quoted(name), ops.ErrNoAnswer))
		case c.Missing && errors.Is(answer.Err, kerr.TopicAlreadyExists):
			topics = append(topics, created{Name: name})
		case answer.Err != nil:
			problems = append(problems,
				fmt.Errorf("topic %s: %w", quoted(name), ops.Refused(answer.Err, answer.ErrMessage)))
		default:
			topics = append(topics, created{name, true, answer.NumPartitions, answer.ReplicationFactor})
		}
	}
	if s.JSON {
		return errors.Join(append(problems, s.Value(topics))...)
	}
	for _, one := range topics {
		problems = append(problems, s.Line("%s", one.sentence()))
	}
	return errors.Join(problems...)
}

func (c *created) sentence() string {
	switch {
	case !c.Created:
		return c.Name + " exists already"
	case c.Partitions <= 0: // the user may not see the configs, and with them neither these
		return c.Name + " created"
	}
	return fmt.Sprintf("%s created with %s and %s", c.Name,
		show.Counted(c.Partitions, "partition", "partitions"), show.Counted(c.Replicas, "replica", "replicas"))
}
