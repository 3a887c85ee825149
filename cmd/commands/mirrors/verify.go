package mirrors

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// Verify is chronik-server mirror verify.
type Verify struct {
	Selection
	Last int64 `name:"last" placeholder:"N" help:"Compare only the last N offsets of each partition (default all)."`
}

// verified is the result for one partition.
type verified struct {
	Topic     string          `json:"topic"`
	Partition int32           `json:"partition"`
	Until     protocol.Offset `json:"until"`
	Equal     int64           `json:"equal"` // records
	Problem   string          `json:"problem,omitempty"`
}

// Run fails unless every partition was compared and is equal.
func (v *Verify) Run(s *session.Session) error {
	node, err := s.Node()
	if err != nil {
		return err
	}
	status, err := node.Mirrors(s.Context, v.Name)
	if err != nil {
		return err
	}
	selection := rules.Select(v.Topics, nil)
	topics := rules.Filter(status.Mirrors[0].Topics, func(t api.Topic) bool { return selection.Selects(t.Name) })
	for _, pattern := range v.Topics {
		if !slices.ContainsFunc(topics, func(t api.Topic) bool { return rules.Matches(t.Name, pattern) }) {
			return fmt.Errorf("mirror %s has no topic %q", v.Name, pattern)
		}
	}
	if len(topics) == 0 {
		return fmt.Errorf("mirror %s has no topic yet", v.Name)
	}
	both, err := openLogs(s, node, status.Mirrors[0].Settings)
	if err != nil {
		return err
	}
	results, err := v.compareAll(s, both, topics)
	if err != nil {
		return err
	}
	err = printVerified(s, results)
	noteStopped(s, topics)
	return err
}

// noteStopped names the topics for which equal records do not mean that the copy has all of the source's.
func noteStopped(s *session.Session, topics []api.Topic) {
	names := topicNames(topics, func(topic api.Topic) bool {
		return !topic.Drill && (topic.Promoted || topic.State == api.Paused || topic.State == api.Failed)
	})
	if len(names) > 0 {
		s.Note("These topics have stopped following, and their later records were not compared: %s.",
			api.Few(names))
	}
}

func (v *Verify) compareAll(s *session.Session, both *logs, topics []api.Topic) ([]*verified, error) {
	compacted, err := findCompacted(s, topics)
	if err != nil {
		return nil, err
	}
	var results []*verified
	var group errgroup.Group
	group.SetLimit(atOnce)
	for _, topic := range topics {
		for _, p := range topic.Partitions {
			result := &verified{Topic: topic.Name, Partition: p.Index, Until: p.Stable}
			if results = append(results, result); p.Fork != nil {
				result.Until = p.Fork.Stable
			}
			if topic.Drill {
				result.Problem = "it is in a drill, and is no copy until mirror discard"
				continue
			}
			if p.State == api.Unknown {
				result.Problem = p.Problem
				continue
			}
			from := p.Start
			if v.Last > 0 {
				from = max(from, result.Until-protocol.Offset(v.Last))
			}
			group.Go(func() (err error) {
				if result.Equal, err = both.compare(s.Context, topic.Name, p.Index, from, result.Until,
					compacted[topic.Name]); err != nil {
					result.Problem = err.Error()
				}
				return s.Context.Err()
			})
		}
	}
	return results, group.Wait()
}

func findCompacted(s *session.Session, topics []api.Topic) (map[string]bool, error) {
	admin, err := s.Admin()
	if err != nil {
		return nil, err
	}
	var names []string
	for _, topic := range topics {
		names = append(names, topic.Name)
	}
	described, err := admin.DescribeTopicConfigs(s.Context, names...)
	compacted := map[string]bool{}
	for _, topic := range described {
		err = errors.Join(err, topic.Err)
		compacted[topic.Name] = slices.ContainsFunc(topic.Configs, func(c kadm.Config) bool {
			return c.Key == kafkaconfig.CleanupPolicy && strings.Contains(c.MaybeValue(), kafkaconfig.PolicyCompact)
		})
	}
	return compacted, err
}

func printVerified(s *session.Session, results []*verified) (err error) {
	var equal int64
	for _, result := range results {
		equal += result.Equal
	}
	bad := rules.Filter(results, func(result *verified) bool { return result.Problem != "" })
	switch {
	case s.JSON:
		err = s.Value(map[string]any{"partitions": results})
	case len(bad) == 0:
		err = s.Line("Both clusters have the same %s in %s.", show.Counted(equal, "record", "records"),
			show.Counted(len(results), "partition", "partitions"))
	default:
		table := s.Table("TOPIC", "PARTITION", "PROBLEM")
		for _, result := range bad {
			table.Row(result.Topic, result.Partition, result.Problem)
		}
		err = table.End()
	}
	if err == nil && len(bad) > 0 {
		err = fmt.Errorf("%d of %d partitions differ or could not be compared", len(bad), len(results))
	}
	return err
}
