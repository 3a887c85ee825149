package topics

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// matchUnguarded is matchTopics for a change. A system topic that only a pattern selects is left out, with a
// note, if isRefused reports that its guard is in the way. One that is named is left to the controller.
func matchUnguarded(
	s *ops.Session, client *kadm.Client, words []string, isRefused func(kadm.TopicDetail) bool,
) ([]kadm.TopicDetail, error) {
	matched, err := matchTopics(s.Context, client, words, false)
	if err != nil || len(matched) == 0 {
		return nil, err
	}
	matched = slices.DeleteFunc(matched, func(topic kadm.TopicDetail) bool {
		system := systemtopics.Lookup(topic.Topic)
		if system == nil || slices.Contains(words, topic.Topic) || !isRefused(topic) {
			return false
		}
		s.Note("Note: topic %s is left out, because it is in use by %s.", topic.Topic, system.Feature)
		return true
	})
	if len(matched) == 0 {
		return nil, errors.New("nothing was changed, because only guarded topics match")
	}
	return matched, nil
}

// guardTest returns a function that reports whether a system topic is guarded now. A deletion cannot be only
// validated, so it validates a further partition, which every guard refuses.
func guardTest(s *ops.Session, client *kadm.Client) func(kadm.TopicDetail) bool {
	return func(topic kadm.TopicDetail) bool {
		// After an error, the change itself meets the guard.
		answers, _ := client.ValidateUpdatePartitions(s.Context, len(topic.Partitions)+1, topic.Topic)
		return systemtopics.IsRefusal(topic.Topic, answers[topic.Topic].ErrMessage)
	}
}

// guardRefusesConfigs reports whether the guard of a system topic refuses a change of its configs.
func guardRefusesConfigs(s *ops.Session, client *kadm.Client, name string, alter []kadm.AlterConfig) bool {
	if len(alter) == 0 {
		return false
	}
	// After an error, the change itself meets the guard.
	answers, _ := client.ValidateAlterTopicConfigs(s.Context, alter, name)
	return len(answers) == 1 && systemtopics.IsRefusal(name, answers[0].ErrMessage)
}
