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

// Run validates all changes with the cluster before it applies any, so that a mistake changes nothing. It
// has the user review those that delete records or protect them less.
func (c *Set) Run(s *ops.Session) error {
	a, err := c.validate(s)
	if err != nil {
		return err
	}
	if s.Reviewer != nil {
		question := "Change " + show.Counted(len(a.topics), "topic", "topics") + "?"
		effects, deletes := a.effects(s)
		review := ops.Review{Effects: effects, Question: question, Mild: !deletes, Yes: c.Yes}
		if err := s.Review(review); err != nil {
			return err
		}
	}
	err = a.send(s.Context, int(c.Partitions), a.client.AlterTopicConfigs, a.client.UpdatePartitions)
	if err != nil {
		return err
	}
	noteIgnored(s, a.configs)
	if s.JSON {
		return s.Value(a.planned)
	}
	for _, topic := range a.planned {
		if err := topic.print(s); err != nil {
			return err
		}
	}
	if len(a.small) > 0 {
		s.Note("From now on records with a key may go to another partition than older ones with the same key.")
	}
	return nil
}

// Effects validates the changes, and returns what Run would have the user review.
func (c *Set) Effects(s *ops.Session) ([]string, error) {
	a, err := c.validate(s)
	if err != nil {
		return nil, err
	}
	effects, _ := a.effects(s)
	return effects, nil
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
	if a.planned, err = plan(a.topics, a.current, a.alter, c.Partitions); err != nil {
		return nil, err
	}
	return a, a.send(s.Context, int(c.Partitions), a.client.ValidateAlterTopicConfigs,
		a.client.ValidateUpdatePartitions)
}

func (a *alteration) effects(s *ops.Session) (effects []string, deletes bool) {
	logs, cancel := newLogCounter(s, a.client, a.topics)
	defer cancel()
	for _, topic := range a.topics {
		more, loses := effectsOf(topic, a.alter, a.current[topic.Topic], logs)
		effects, deletes = append(effects, more...), deletes || loses
	}
	return effects, deletes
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

// plan describes what will change.
func plan(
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

// print writes one line for each change.
func (c *changed) print(s *ops.Session) error {
	if c.Partitions != nil {
		err := s.Line("%s has %s partitions, had %s", c.Name, c.Partitions.After, *c.Partitions.Before)
		if err != nil {
			return err
		}
	}
	if len(c.Configs) == 0 && c.Partitions == nil {
		return s.Line("%s has so many partitions already", c.Name)
	}
	for _, one := range c.Configs {
		line := fmt.Sprintf("%s: %s is %s", c.Name, one.Key, s.ConfigText(one.Key, one.After))
		if one.Before != nil {
			line += ", was " + s.ConfigText(one.Key, *one.Before)
		}
		if err := s.Line("%s", show.Text(line)); err != nil {
			return err
		}
	}
	return nil
}
