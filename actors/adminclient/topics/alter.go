package topics

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/adminclient/show"
)

// Set changes configs of topics and adds partitions.
type Set struct {
	Words      []string // Topics, and configs as KEY=VALUE.
	Partitions int32    // The new partition count, or 0 to keep it.
	Reset      []string // Configs to revert to their defaults.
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

// Run validates all changes with the cluster before it applies any, so that a mistake changes nothing.
func (c *Set) Run(s *ops.Session) error {
	names, configs, err := split(c.Words)
	if err != nil {
		return err
	}
	alter, err := c.alterations(configs)
	if err != nil {
		return err
	}
	client, err := s.Admin()
	if err != nil {
		return err
	}
	found, err := matchTopics(s.Context, client, names, false)
	if err != nil {
		return err
	}
	small, err := c.smaller(found)
	if err != nil {
		return err
	}
	topics, err := plan(s.Context, client, found, alter, c.Partitions)
	if err != nil {
		return err
	}
	if err := apply(s.Context, client, alter, namesOf(found), int(c.Partitions), small); err != nil {
		return err
	}
	noteIgnored(s, configs)
	if s.JSON {
		return s.Value(topics)
	}
	for _, one := range topics {
		if err := one.print(s); err != nil {
			return err
		}
	}
	if len(small) > 0 {
		s.Note("From now on records with a key may go to another partition than older ones with the same key.")
	}
	return nil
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
	ctx context.Context, client *kadm.Client, topics []kadm.TopicDetail,
	alter []kadm.AlterConfig, partitions int32,
) ([]changed, error) {
	var now map[string][]Config
	if len(alter) > 0 {
		now, _ = configsOf(ctx, client, namesOf(topics)) // who may change configs need not be allowed to see them
	}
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

// apply checks and then makes the changes.
func apply(
	ctx context.Context, client *kadm.Client,
	alter []kadm.AlterConfig, names []string, partitions int, small []string,
) error {
	steps := []func() error{
		func() error { return altered(client.ValidateAlterTopicConfigs(ctx, alter, names...)) },
		func() error { return added(client.ValidateUpdatePartitions(ctx, partitions, small...)) },
		func() error { return altered(client.AlterTopicConfigs(ctx, alter, names...)) },
		func() error { return added(client.UpdatePartitions(ctx, partitions, small...)) },
	}
	for i, step := range steps {
		if ofConfigs := i%2 == 0; ofConfigs && len(alter) == 0 || !ofConfigs && len(small) == 0 {
			continue
		}
		if err := step(); err != nil {
			return err
		}
	}
	return nil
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
