package mirrors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// pollBackoff paces the requests of a command that waits.
var pollBackoff = backoff.Policy{Min: 20 * time.Millisecond, Max: 500 * time.Millisecond}

// Status is chronik-server mirror status.
type Status struct {
	Name       string        `arg:"" optional:"" name:"name" help:"Name of the mirror (default all)."`
	Partitions bool          `name:"partitions" help:"Show each partition, with its offsets."`
	Wait       time.Duration `name:"wait" placeholder:"TIME" help:"Wait so long until the mirrors are current, and fail if they are not."`
}

// Run fails if a mirror has a problem.
func (c *Status) Run(s *session.Session) error {
	node, err := s.Node()
	if err != nil {
		return err
	}
	isCurrent := func(status api.Status) bool {
		return !slices.ContainsFunc(status.Mirrors, func(m api.Mirror) bool {
			return m.State != api.Current && m.State != api.Promoted || len(m.Problems) > 0
		})
	}
	status, err := await(s.Context, node, c.Name, c.Wait, isCurrent)
	if err != nil {
		return err
	}
	if err := c.print(s, status); err != nil {
		return err
	}
	for _, mirror := range status.Mirrors {
		if len(mirror.Problems) > 0 {
			return fmt.Errorf("mirror %s has %s", mirror.Settings.Name,
				show.Counted(len(mirror.Problems), "problem", "problems"))
		}
	}
	if c.Wait > 0 && !isCurrent(status) {
		return fmt.Errorf("not all is current after %s", show.Time(c.Wait))
	}
	return nil
}

// await returns the first status for which done holds, or the last one before the time is up.
func await(ctx context.Context, node *nodeapi.Client, name string, within time.Duration,
	done func(api.Status) bool,
) (api.Status, error) {
	for began, polls := time.Now(), 0; ; polls++ {
		status, err := node.Mirrors(ctx, name)
		if err == nil && done(status) || err != nil && !nodeapi.IsTemporary(err) || time.Since(began) >= within {
			return status, err
		}
		if err := backoff.Sleep(ctx, pollBackoff.Pause(polls)); err != nil {
			return status, err
		}
	}
}

func (c *Status) print(s *session.Session, status api.Status) error {
	if s.JSON {
		return s.Value(status)
	}
	if len(status.Mirrors) == 0 {
		return s.Line("This cluster has no mirror. See mirror add.")
	}
	var err error
	for i := range status.Mirrors {
		if i > 0 {
			err = errors.Join(err, s.Line(""))
		}
		err = errors.Join(err, c.printMirror(s, &status.Mirrors[i]))
	}
	return err
}

func (c *Status) printMirror(s *session.Session, mirror *api.Mirror) error {
	settings := &mirror.Settings
	err := s.Line("%s", show.Text(fmt.Sprintf("Mirror %s of %s is %s; rate %s.", settings.Name,
		strings.Join(settings.Seeds, ","), mirror.State, rateText(settings.Rate))))
	if c.Partitions {
		err = errors.Join(err, s.Line(""), printPartitions(s, mirror.Topics))
	} else if len(mirror.Topics) > 0 {
		err = errors.Join(err, s.Line(""), printTopics(s, mirror.Topics))
	}
	if !settings.Ended {
		table := s.Table("PART", "AGE", "NOTE")
		for _, part := range mirror.Parts {
			age, note := ageText(part.Age), part.Problem
			if part.Off != "" {
				age, note = "-", "not copied: "+part.Off
			}
			table.Row(part.Name, show.Right(age), note)
		}
		if mirror.CutAge != nil {
			table.Row("cuts", show.Right(ageText(mirror.CutAge)), "what a failover goes back to")
		}
		err = errors.Join(err, s.Line(""), table.End())
	}
	var lines []string
	if mirror.Waiting != "" {
		lines = append(lines, "The promotion waits: "+mirror.Waiting+".")
	}
	for _, problem := range mirror.Problems {
		lines = append(lines, "Problem: "+problem+".")
	}
	if lines = append(lines, mirror.Notes...); len(lines) > 0 {
		err = errors.Join(err, s.Line("\n%s", show.Lines(strings.Join(lines, "\n"))))
	}
	return err
}

func printTopics(s *session.Session, topics []api.Topic) error {
	table := s.Table("TOPIC", "PARTITIONS", "STATE", "LAG", "AGE", "NOTE")
	for _, topic := range topics {
		note := topic.Problem
		if note == "" && topic.GivenUp != "" {
			note = "its last promotion was given up: " + topic.GivenUp
		}
		if note == "" && topic.Drill {
			note = "in a drill"
		}
		lag, age := progressTexts(topic.Progress)
		table.Row(topic.Name, len(topic.Partitions), string(topic.State), lag, age, note)
	}
	return table.End()
}

func printPartitions(s *session.Session, topics []api.Topic) error {
	table := s.Table("TOPIC", "PARTITION", "STATE", "END", "FORK", "LAG", "AGE", "NOTE")
	for _, topic := range topics {
		for _, p := range topic.Partitions {
			fork, end := "-", fmt.Sprint(p.End)
			if p.Fork != nil {
				fork = fmt.Sprint(p.Fork.Offset)
			}
			if p.State == api.Unknown {
				end = "?"
			}
			lag, age := progressTexts(p.Progress)
			table.Row(topic.Name, p.Index, string(p.State), show.Right(end), show.Right(fork), lag, age, p.Problem)
		}
	}
	return table.End()
}

func progressTexts(p api.Progress) (lag, age show.Cell) {
	switch {
	case p.State == api.Promoted:
		return show.Right("-"), show.Right("-")
	case p.Lag == nil:
		return show.Right("?"), show.Right(ageText(p.Age))
	}
	return show.Right(show.Count(*p.Lag)), show.Right(ageText(p.Age))
}

func ageText(seconds *float64) string {
	if seconds == nil {
		return "?"
	}
	return show.Time(time.Duration(*seconds * float64(time.Second)).Round(100 * time.Millisecond))
}

// topicsNamed returns some topics of the only mirror in a status.
func topicsNamed(status api.Status, names []string) []api.Topic {
	chosen := map[string]bool{}
	for _, name := range names {
		chosen[name] = true
	}
	return rules.Filter(status.Mirrors[0].Topics, func(topic api.Topic) bool { return chosen[topic.Name] })
}
