package topics

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Set changes configs of topics and adds partitions.
type Set struct {
	Words      []string // Topics, and configs as KEY=VALUE.
	Partitions int32    // The new partition count, or 0 to keep it.
	Reset      []string // Configs to revert to their defaults.
	Yes        bool     // Do not ask before a change that deletes records or protects them less.
}

// changed is what is printed about a topic.
type changed struct {
	Name       string   `json:"name"`
	Partitions *change  `json:"partitions,omitempty"`
	Configs    []change `json:"configs"`
}

// change is one value before and after. Before is nil if the user may not see it, and the default has no
// number where the cluster does not tell it.
type change struct {
	Key    string  `json:"key,omitempty"`
	Before *string `json:"before"`
	After  string  `json:"after"`
}

// alteration is a Set that the cluster has validated.
type alteration struct {
	client  *kadm.Client
	configs map[string]string
	alter   []kadm.AlterConfig
	topics  []kadm.TopicDetail
	small   []string            // the topics that get partitions
	current map[string][]Config // nil if the user may not read the configs
	planned []changed
}

// Run makes the changes.
func (c *Set) Run(s *ops.Session) error { return s.Perform(c, c.Yes) }

// Plan validates all changes with the cluster, so that a mistake in one of them changes nothing.
func (c *Set) Plan(s *ops.Session) (*ops.Plan, error) {
	a, err := c.validate(s)
	if err != nil {
		return nil, err
	}
	names := namesOf(a.topics)
	plan := &ops.Plan{}
	plan.Question, plan.Verb = a.question(c.Partitions)
	logs, cancel := newLogCounter(s, a.client, a.topics)
	defer cancel()
	var lines []string
	for i, topic := range a.topics {
		addEffects(plan, topic, a.alter, a.current[topic.Topic], logs)
		changes := a.planned[i].lines(s)
		lines, plan.State = append(lines, changes...), show.Digest(plan.State, topic.ID, changes)
	}
	if plan.Done = "Topic " + strings.Join(lines, "; ") + "."; plan.Asks() {
		plan.Word = names[0]
	}
	if len(a.small) > 0 {
		plan.Facts = []string{
			"There can never be fewer again.",
			"New records with a key may go to another partition than older ones with the same key.",
		}
	}
	plan.Send = func() error { return a.apply(s, c.Partitions, lines) }
	return plan, nil
}

func (a *alteration) question(partitions int32) (question, verb string) {
	switch first := a.topics[0]; {
	case len(a.topics) == 1 && len(a.alter) == 1 && len(a.small) == 0:
		return "Change " + a.alter[0].Name + " of " + first.Topic + "?", "Change"
	case len(a.topics) == 1 && len(a.alter) == 0 && len(a.small) == 1:
		more := show.Counted(int(partitions)-len(first.Partitions), "partition", "partitions")
		return "Add " + more + " to " + first.Topic + "?", "Add"
	}
	return "Change " + ops.Named(namesOf(a.topics), "topic", "topics") + "?", "Change"
}

func (a *alteration) apply(s *ops.Session, partitions int32, lines []string) error {
	err := a.send(s.Context, int(partitions), a.client.AlterTopicConfigs, a.client.UpdatePartitions)
	if err != nil {
		return err
	}
	noteIgnored(s, a.configs)
	if s.JSON {
		return s.Value(a.planned)
	}
	for _, line := range lines {
		if err := s.Line("%s", show.Text(line)); err != nil {
			return err
		}
	}
	if len(a.small) > 0 {
		s.Note("From now on records with a key may go to another partition than older ones with the same key.")
	}
	return nil
}

func (c *Set) validate(s *ops.Session) (*alteration, error) {
	names, configs, err := split(c.Words)
	if err != nil {
		return nil, err
	}
	a := &alteration{configs: configs}
	if a.alter, err = c.alterations(configs); err != nil {
		return nil, err
	}
	if a.client, err = s.Admin(); err != nil {
		return nil, err
	}
	a.topics, err = matchUnguarded(s, a.client, names, func(topic kadm.TopicDetail) bool {
		meetsGuard := int(c.Partitions) > len(topic.Partitions) || liftsGuard(configs)
		return meetsGuard && guardTest(s, a.client)(topic) ||
			guardRefusesConfigs(s, a.client, topic.Topic, a.alter)
	})
	if err != nil {
		return nil, err
	}
	if a.small, err = c.smaller(a.topics); err != nil {
		return nil, err
	}
	if len(a.alter) > 0 { // Who may change configs need not be allowed to see them.
		a.current, _ = configsOf(s.Context, a.client, namesOf(a.topics))
	}
	if a.planned, err = changesOf(a.topics, a.current, a.alter, c.Partitions); err != nil {
		return nil, err
	}
	return a, a.send(s.Context, int(c.Partitions), a.client.ValidateAlterTopicConfigs,
		a.client.ValidateUpdatePartitions)
}

// alterations returns the changes of configs.
func (c *Set) alterations(configs map[string]string) ([]kadm.AlterConfig, error) {
	var alter []kadm.AlterConfig
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		value := configs[key]
		alter = append(alter, kadm.AlterConfig{Op: kadm.SetConfig, Name: key, Value: &value})
	}
	for _, key := range c.Reset {
		key = strings.ToLower(strings.TrimSpace(key))
		if _, both := configs[key]; both {
			return nil, ops.Misuse("%s cannot be set and reset at once", quoted(key))
		}
		alter = append(alter, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: key})
	}
	switch {
	case c.Partitions < 0:
		return nil, ops.Misuse("--partitions takes the number that a topic shall have")
	case len(alter) == 0 && c.Partitions == 0:
		return nil, ops.Misuse("nothing to change: give configs as KEY=VALUE, --reset KEY or --partitions N")
	}
	return alter, nil
}

// smaller returns the topics that lack partitions, and an error if one has too many.
func (c *Set) smaller(topics []kadm.TopicDetail) ([]string, error) {
	var small []string
	var problems []error
	for _, one := range topics {
		switch has := int32(len(one.Partitions)); {
		case c.Partitions == 0 || has == c.Partitions:
		case has > c.Partitions:
			problems = append(problems, fmt.Errorf("topic %s has %d partitions, and they cannot become fewer: "+
				"a new topic can have %d", quoted(one.Topic), has, c.Partitions))
		default:
			small = append(small, one.Topic)
		}
	}
	return small, errors.Join(problems...)
}

// changesOf describes what will change.
func changesOf(
	topics []kadm.TopicDetail, now map[string][]Config, alter []kadm.AlterConfig, partitions int32,
) ([]changed, error) {
	planned := make([]changed, len(topics))
	for i, one := range topics {
		planned[i] = changed{Name: one.Topic, Configs: []change{}}
		if has := int32(len(one.Partitions)); partitions > has {
			before := fmt.Sprint(has)
			planned[i].Partitions = &change{Before: &before, After: fmt.Sprint(partitions)}
		}
		for _, wanted := range alter {
			change := changeOf(wanted, now[one.Topic])
			if change.Before == nil && wanted.Value == nil && now != nil { // the cluster resets what there is not
				return nil, fmt.Errorf("topic %s has no config %s; topic show --all lists them",
					quoted(one.Topic), quoted(wanted.Name))
			}
			planned[i].Configs = append(planned[i].Configs, change)
		}
	}
	return planned, nil
}

func changeOf(wanted kadm.AlterConfig, now []Config) change {
	planned := change{Key: wanted.Name, After: "the default"}
	if wanted.Value != nil {
		planned.After = *wanted.Value
	}
	for _, one := range now {
		if one.Key == wanted.Name {
			planned.Before = &one.Value
			if wanted.Value == nil && one.Default != nil {
				planned.After = *one.Default
			}
		}
	}
	return planned
}

// send changes the configs and then the partitions, with requests that do it or that only validate it.
func (a *alteration) send(
	ctx context.Context, partitions int,
	alter func(context.Context, []kadm.AlterConfig, ...string) (kadm.AlterConfigsResponses, error),
	grow func(context.Context, int, ...string) (kadm.CreatePartitionsResponses, error),
) error {
	if len(a.alter) > 0 {
		if err := altered(alter(ctx, a.alter, namesOf(a.topics)...)); err != nil {
			return err
		}
	}
	if len(a.small) == 0 {
		return nil
	}
	return added(grow(ctx, partitions, a.small...))
}

func altered(answers kadm.AlterConfigsResponses, err error) error {
	problems := []error{err}
	for _, one := range answers {
		if err := ops.Refused(one.Err, one.ErrMessage); err != nil {
			problems = append(problems, fmt.Errorf("topic %s: %w", quoted(one.Name), err))
		}
	}
	return errors.Join(problems...)
}

func added(answers kadm.CreatePartitionsResponses, err error) error {
	problems := []error{err}
	for _, one := range answers.Sorted() {
		if err := ops.Refused(one.Err, one.ErrMessage); err != nil {
			problems = append(problems, fmt.Errorf("topic %s: %w", quoted(one.Topic), err))
		}
	}
	return errors.Join(problems...)
}

// lines returns a line for each change.
func (c *changed) lines(s *ops.Session) (lines []string) {
	switch {
	case c.Partitions != nil:
		lines = []string{c.Name + " has " + c.Partitions.After + " partitions, had " + *c.Partitions.Before}
	case len(c.Configs) == 0:
		lines = []string{c.Name + " has so many partitions already"}
	}
	for _, one := range c.Configs {
		line := fmt.Sprintf("%s: %s is %s", c.Name, one.Key, s.ConfigText(one.Key, one.After))
		if one.Before != nil {
			line += ", was " + s.ConfigText(one.Key, *one.Before)
		}
		lines = append(lines, line)
	}
	return lines
}
