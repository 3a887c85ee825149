package queues

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

const (
	// deadLetterPrefix is the default of the broker config with which names of dead-letter topics must begin.
	deadLetterPrefix = "dlq."
	// letterHeaderBytes is room for the headers that a broker adds to a job in the dead-letter topic.
	letterHeaderBytes = 8 << 10
	// settleTime bounds the wait until all nodes know a new topic, or a leader has counted its jobs.
	settleTime = 5 * time.Second
	settlePoll = 50 * time.Millisecond
)

// Create makes a topic a work queue of a share group, and creates what is missing. What it is not given stays
// as it is, so it can be repeated, also after an interruption.
type Create struct {
	Topic, Group string
	Ordered      *bool
	Backoff      *time.Duration
	DeadLetters  string // the dead-letter topic; "" is the group's, or one named after the queue
	Partitions   int32  // of a new topic; -1 means the cluster's default
}

// Run validates all changes first. It then makes the dead-letter topic and the group's configs before the
// queue, so that no job is ever given up without a dead letter.
func (q *Create) Run(s *ops.Session) error {
	if err := q.check(); err != nil {
		return err
	}
	c, err := connect(s)
	if err != nil {
		return err
	}
	steps, made, err := q.plan(c)
	if err != nil {
		return err
	}
	for _, validateOnly := range []bool{true, false} {
		for _, step := range steps {
			if err := step(validateOnly); err != nil && validateOnly {
				return fmt.Errorf("nothing was changed: %w", err)
			} else if errors.Is(err, kerr.PolicyViolation) { // Each topic was validated without the other.
				return fmt.Errorf("the queue does not fit beside its dead-letter topic %s; make room and repeat "+
					"the command, or delete that topic: %w", made.DeadLetters, err)
			} else if err != nil {
				return fmt.Errorf("the queue is not complete; repeat the command: %w", err)
			}
		}
	}
	if err := c.createGroup(q.Group, q.Topic); err != nil {
		return fmt.Errorf("the queue is ready, but not its group: %w", err)
	}
	if s.JSON {
		return s.Value(made)
	}
	return s.Line("%s is %s of the group %s; its dead letters go to %s", made.Topic,
		map[bool]string{false: "a queue", true: "an ordered queue"}[made.Ordered], show.Text(made.Group),
		made.DeadLetters)
}

func (q *Create) check() error {
	switch {
	case q.Group == "" || q.Group != strings.TrimSpace(q.Group) || strings.Contains(q.Group, ","):
		return ops.Misuse("--group takes the name of one group, without a comma")
	case q.Partitions == 0 || q.Partitions < -1:
		return ops.Misuse("a queue has at least one partition")
	case q.Topic == q.DeadLetters:
		return ops.Misuse("a queue cannot be its own dead-letter topic")
	}
	return nil
}

// step makes one change, or only validates it.
type step func(validateOnly bool) error

func (q *Create) plan(c *cluster) (steps []step, made Rules, err error) {
	has, err := c.describe(topic(q.Topic))
	isNew := errors.Is(err, kerr.UnknownTopicOrPartition)
	if err != nil && !isNew {
		return nil, made, err
	}
	ofGroup, err := c.describe(group(q.Group))
	if err != nil {
		return nil, made, err
	}
	wanted, letters := q.topicConfigs(has, isNew), cmp.Or(q.DeadLetters, ofGroup[kafkaconfig.ShareDeadLetters])
	if before := ofGroup[kafkaconfig.ShareDeadLetters]; before != "" && before != letters {
		return nil, made, ops.Misuse("group %s has the dead-letter topic %s for all its queues; group config "+
			"changes that", show.Text(q.Group), show.Text(before))
	}
	if letters == "" {
		if letters = deadLetterPrefix + q.Topic; wanted[kafkaconfig.QueueGroups] != q.Group {
			letters += "." + q.Group // Each group of the queue has its own dead letters.
		}
	}
	maxBytes, err := c.checkBroker(letters, has)
	if err != nil {
		return nil, made, err
	}
	forLetters, err := c.planDeadLetters(letters, maxBytes)
	if err != nil {
		return nil, made, err
	}
	forGroup := map[string]string{kafkaconfig.ShareDeadLetters: letters, kafkaconfig.ShareCopies: "true"}
	if !kafkaconfig.QueueOf(has).Serves(q.Group) {
		forGroup[kafkaconfig.ShareIsolation] = "read_committed"
	}
	forTopic := func(validateOnly bool) error { return c.alter(topic(q.Topic), wanted, validateOnly) }
	if isNew {
		forTopic = c.createTopic(q.Topic, q.Partitions, wanted)
	} else if err := c.checkPartitions(q.Topic, q.Partitions); err != nil {
		return nil, made, err
	}
	maps.Copy(has, wanted)
	made = rulesOf(q.Topic, q.Group, kafkaconfig.QueueOf(has), letters)
	configure := func(validateOnly bool) error { return c.alter(group(q.Group), forGroup, validateOnly) }
	return []step{forLetters, configure, forTopic}, made, nil
}

// topicConfigs returns the configs to set for the queue's topic.
func (q *Create) topicConfigs(has map[string]string, isNew bool) map[string]string {
	groups := kafkaconfig.Elements(has[kafkaconfig.QueueGroups])
	if !slices.Contains(groups, q.Group) {
		groups = append(groups, q.Group)
	}
	wanted := map[string]string{kafkaconfig.QueueGroups: strings.Join(groups, ",")}
	if q.Ordered != nil {
		wanted[kafkaconfig.QueueOrdered] = strconv.FormatBool(*q.Ordered)
	}
	if q.Backoff != nil {
		wanted[kafkaconfig.QueueBackoff] = strconv.FormatInt(q.Backoff.Milliseconds(), 10)
	}
	if isNew { // The order and the ages of jobs must not depend on the clocks of producers.
		wanted[kafkaconfig.TimestampType] = kafkaconfig.TimestampLogAppendTime
		wanted[kafkaconfig.CleanupPolicy] = kafkaconfig.PolicyDelete
	}
	return wanted
}

// checkBroker refuses a dead-letter topic that brokers would not write to, and returns the largest batch of
// the queue. A user who may not read a broker's configs gets Kafka's defaults.
func (c *cluster) checkBroker(letters string, ofQueue map[string]string) (maxBytes int64, err error) {
	brokers, err := c.admin.ListBrokers(c.Context)
	if err != nil || len(brokers) == 0 {
		return 0, cmp.Or(err, ops.ErrNoAnswer)
	}
	configs, err := c.describe(resource{kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(brokers[0].NodeID))})
	if err != nil && !errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return 0, err
	}
	prefix, isKnown := configs[kafkaconfig.DeadLettersPrefix]
	if !isKnown {
		prefix = deadLetterPrefix
	}
	if !strings.HasPrefix(letters, prefix) {
		return 0, ops.Misuse("the dead-letter topic %s must begin with %q; name one with --dead-letters",
			show.Text(letters), prefix)
	}
	limit := kafkaconfig.Topic.Lookup(kafkaconfig.MaxMessageBytes)
	return strconv.ParseInt(cmp.Or(ofQueue[limit.Name], configs[limit.Synonyms[0].Name], limit.Default), 10, 64)
}

// planDeadLetters returns the step that makes a topic take the dead letters of jobs of up to maxBytes. A new
// one keeps them until they are replayed or deleted, or as long as its tenant allows.
func (c *cluster) planDeadLetters(name string, maxBytes int64) (step, error) {
	has, err := c.describe(topic(name))
	wanted := map[string]string{kafkaconfig.DeadLettersEnabled: "true"}
	needed := strconv.FormatInt(min(maxBytes+letterHeaderBytes, math.MaxInt32), 10)
	if err != nil || kafkaconfig.IsLowerLimit(has[kafkaconfig.MaxMessageBytes], needed) {
		wanted[kafkaconfig.MaxMessageBytes] = needed
	}
	if !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return func(validateOnly bool) error { return c.alter(topic(name), wanted, validateOnly) }, err
	}
	all, _ := new(access.ListTenants).Result(c.Session) // If a bound is missed, the creation is refused for it.
	for _, key := range []string{kafkaconfig.RetentionMillis, kafkaconfig.RetentionBytes} {
		wanted[key] = "-1"
		for _, t := range all {
			if most := t.Bounds[key].Max; most > 0 && t.OwnsTopic(name) {
				wanted[key] = strconv.FormatInt(most, 10)
				c.Note("Warning: %s keeps dead letters only up to %s=%s, the bound of the tenant %s.", name, key,
					ops.ReadableConfig(key, wanted[key]), t.Name)
			}
		}
	}
	wanted[kafkaconfig.CleanupPolicy] = kafkaconfig.PolicyDelete
	return c.createTopic(name, -1, wanted), nil
}

func (c *cluster) createTopic(name string, partitions int32, configs map[string]string) step {
	values := map[string]*string{}
	for key, value := range configs {
		values[key] = &value
	}
	return func(validateOnly bool) error {
		create := c.admin.CreateTopics
		if validateOnly {
			create = c.admin.ValidateCreateTopics
		}
		answers, err := create(c.Context, partitions, -1, values, name)
		return topic(name).failed(cmp.Or(err, ops.Refused(answers[name].Err, answers[name].ErrMessage)))
	}
}

func (c *cluster) checkPartitions(name string, wanted int32) error {
	if wanted == -1 {
		return nil
	}
	topics, err := c.admin.ListTopics(c.Context, name)
	if has := len(topics[name].Partitions); err == nil && has != int(wanted) {
		return ops.Misuse("topic %s exists with %s; topic set --partitions adds some",
			name, show.Counted(has, "partition", "partitions"))
	}
	return err
}

// createGroup makes the share group exist before its first worker joins. It leaves alone a group that has
// begun with the topic, or has members.
func (c *cluster) createGroup(name, queue string) (err error) {
	for end := time.Now().Add(settleTime); ; {
		err = c.initializeGroup(name, queue)
		if !kerr.IsRetriable(err) || time.Now().After(end) || backoff.Sleep(c.Context, settlePoll) != nil {
			return group(name).failed(err)
		}
	}
}

func (c *cluster) initializeGroup(name, queue string) error {
	topics, err := c.admin.ListTopics(c.Context, queue)
	if err = cmp.Or(err, topics[queue].Err); err != nil {
		return err
	}
	described, err := c.admin.DescribeShareGroupOffsets(c.Context, name)
	if err = cmp.Or(err, described[name].Err); err != nil || len(described[name].Offsets[queue]) > 0 {
		return err
	}
	var offsets kadm.Offsets
	for index := range topics[queue].Partitions {
		offsets.AddOffset(queue, index, -1, -1) // The leader then begins with the first job.
	}
	answers, err := c.admin.AlterShareGroupOffsets(c.Context, name, offsets)
	if errors.Is(err, kerr.NonEmptyGroup) {
		return nil
	}
	return cmp.Or(err, answers.Error())
}
