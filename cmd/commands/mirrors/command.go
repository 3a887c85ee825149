package mirrors

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Command is chronik-server mirror.
type Command struct {
	session.Flags

	Status   Status   `cmd:"" default:"withargs" help:"Show how far the mirrors are behind their sources."`
	Add      Add      `cmd:"" help:"Follow another cluster, or change the settings of a mirror."`
	Verify   Verify   `cmd:"" help:"Compare the mirrored records with those of the source."`
	Promote  Promote  `cmd:"" help:"Take topics over from a running source, without losing a record."`
	Failover Failover `cmd:"" help:"Take topics over from a source that is gone."`
	Discard  Discard  `cmd:"" help:"End a drill: delete what it has written, and follow the source again."`
	Reverse  Reverse  `cmd:"" help:"Make a former source follow the cluster that has taken over from it."`
	Pause    Pause    `cmd:"" help:"Stop copying for a while."`
	Resume   Resume   `cmd:"" help:"Go on copying, check stopped partitions again, or give up a promotion."`
	Limit    Limit    `cmd:"" help:"Change the bandwidth limit of a mirror."`
	Remove   Remove   `cmd:"" help:"Forget a mirror; its topics stay as ordinary ones."`
}

// Selection names a mirror and some of its topics.
type Selection struct {
	Name   string   `arg:"" name:"name" help:"Name of the mirror."`
	Topics []string `arg:"" optional:"" name:"topic" help:"Names or patterns such as 'orders-*' (default all)."`
}

func (m *Selection) change(action api.Action) api.Change {
	return api.Change{Name: m.Name, Action: action, Topics: m.Topics}
}

// describe names the selection in a sentence.
func (m *Selection) describe(changed api.Changed) string {
	if len(m.Topics) == 0 {
		return "Mirror " + m.Name
	}
	return "Mirroring of " + api.Few(changed.Topics)
}

// Pause is chronik-server mirror pause.
type Pause struct{ Selection }

// Run pauses the mirror or the topics.
func (p *Pause) Run(s *session.Session) error {
	changed, err := change(s, p.change(api.Pause))
	if err != nil {
		return err
	}
	return report(s, changed, "%s is paused. A compacted topic that stays paused for longer than its "+
		"delete.retention.ms may have to be copied again.", p.describe(changed))
}

// Resume is chronik-server mirror resume.
type Resume struct{ Selection }

// Run resumes the mirror or the topics.
func (r *Resume) Run(s *session.Session) error {
	changed, err := change(s, r.change(api.Resume))
	if err != nil {
		return err
	}
	return report(s, changed, "%s goes on.", r.describe(changed))
}

// Limit is chronik-server mirror limit.
type Limit struct {
	Name string `arg:"" name:"name" help:"Name of the mirror."`
	Rate string `arg:"" name:"rate" help:"Bytes per second for all nodes together, such as 50MiB, or unlimited."`
}

// Run sets the limit.
func (l *Limit) Run(s *session.Session) error {
	rate, err := parseRate(l.Rate)
	if err != nil {
		return err
	}
	changed, err := change(s, api.Change{Name: l.Name, Action: api.Limit, Rate: rate})
	if err != nil {
		return err
	}
	return report(s, changed, "The rate of mirror %s is %s.", l.Name, rateText(rate))
}

// parseRate returns 0 for no limit.
func parseRate(text string) (int64, error) {
	size, err := config.ParseSize(strings.TrimSuffix(strings.TrimSpace(text), "/s"))
	if err != nil || size == 0 {
		return 0, ops.Misuse("the rate %q is neither a size such as 50MiB nor unlimited", text)
	}
	return int64(max(size, 0)), nil
}

func rateText(rate int64) string {
	if rate == 0 {
		return "unlimited"
	}
	return show.Bytes(rate) + "/s"
}

func change(s *session.Session, request api.Change) (api.Changed, error) {
	node, err := s.Node()
	if err != nil {
		return api.Changed{}, err
	}
	return node.ChangeMirror(s.Context, request)
}

// report prints the sentence with which a command ends, or a value with --json.
func report(s *session.Session, value any, format string, values ...any) error {
	if s.JSON {
		return s.Value(value)
	}
	return s.Line("%s", show.Text(fmt.Sprintf(format, values...)))
}

func countTopics(count int) string { return show.Counted(count, "topic", "topics") }

// printNewNotes prints the notes that are not among those shown before.
func printNewNotes(s *session.Session, notes, shown []string) {
	for _, note := range notes {
		if !slices.Contains(shown, note) {
			s.Note("%s", note)
		}
	}
}

// topicNames returns the names of the topics for which keep is true.
func topicNames(topics []api.Topic, keep func(api.Topic) bool) (names []string) {
	for _, topic := range rules.Filter(topics, keep) {
		names = append(names, topic.Name)
	}
	return names
}
