package mirrors

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/alecthomas/kong"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// Settings are the flags of add and reverse.
type Settings struct {
	Selection
	From        []string `name:"from" required:"" placeholder:"HOST:PORT" help:"Follow this cluster; name several of its brokers, as the nodes reach them."`
	Credentials string   `name:"credentials" placeholder:"NAME" help:"Connect with this table of each node's mirror.credentials_file (default without TLS and login)."`

	Except        []string      `name:"except" placeholder:"TOPIC" help:"Leave out these topics; patterns too. _schemas is copied unless it is left out here."`
	Without       []string      `name:"without" enum:"acls,cuts,groups,users" placeholder:"PART" help:"Leave out acls, cuts, groups or users."`
	Replicas      int16         `name:"replication-factor" short:"r" placeholder:"N" help:"Number of replicas of each partition (default that of this cluster)."`
	Rate          string        `name:"rate" default:"unlimited" placeholder:"SIZE" help:"Bytes per second for all nodes together (default unlimited)."`
	MaxLag        time.Duration `name:"max-lag" placeholder:"TIME" help:"Report a problem when the mirror is further behind (default 30s)."`
	KeepRetention bool          `name:"keep-retention" help:"Keep records that the source deletes; retention.ms and retention.bytes are then set here."`
	Cuts          bool          `name:"cuts" help:"Refuse a source that gives no cuts."`
	DryRun        bool          `name:"dry-run" help:"Only test the source and show the plan."`
	Yes           bool          `name:"yes" short:"y" help:"Do not ask."`
}

// Add is chronik-server mirror add.
type Add struct{ Settings }

// Run stores the mirror. It asks only if it takes over topics that are there already, or weakens a setting.
func (a *Add) Run(s *session.Session, parsed *kong.Context) error { return a.run(s, parsed, false) }

// Reverse is chronik-server mirror reverse.
type Reverse struct{ Settings }

// Help implements kong.HelpProvider.
func (r *Reverse) Help() string {
	return `
Run it against the former source, with the cluster that has taken over as --from. After a promotion, each topic goes
on where it ended. After a failover, a topic with records that the other cluster lacks has those saved to a topic of
their own, and is truncated where the two have forked.`
}

// Run stores the mirror.
func (r *Reverse) Run(s *session.Session, parsed *kong.Context) error { return r.run(s, parsed, true) }

// adding is one run of add or reverse.
type adding struct {
	*session.Session
	node    *nodeapi.Client
	request api.Add
	plan    api.Plan
	logs    *logs
	strays  []*strays
	// replaced has the ids of topics that end where the source's have forked, but with other records.
	replaced map[string]bool
}

// resets returns the names for api.Add.Reset: those of the flags that are given with an empty value.
func resets(parsed *kong.Context, rate int64) (names []string) {
	settings := map[string]string{
		"credentials": "credentials", "except": "except", "without": "without", "replication-factor": "replicas",
		"rate": "rate", "max-lag": "max_lag_ns", "keep-retention": "keep_retention", "cuts": "cuts",
	}
	for _, flag := range givenFlags(parsed) {
		value := flag.Target
		isEmpty := value.IsZero() || value.Kind() == reflect.Slice && value.Len() == 0
		if name := settings[flag.Name]; name != "" && (isEmpty || name == "rate" && rate == 0) {
			names = append(names, name)
		}
	}
	return names
}

func (c *Settings) run(s *session.Session, parsed *kong.Context, reverses bool) error {
	rate, err := parseRate(c.Rate)
	if err != nil {
		return err
	}
	w := &adding{Session: s, replaced: map[string]bool{}, request: api.Add{Mirror: image.Mirror{
		Name: c.Name, Seeds: strings.Fields(strings.Join(c.From, " ")), Credentials: c.Credentials,
		Topics: c.Topics, Except: c.Except, Without: c.Without, Replicas: c.Replicas, Rate: rate,
		MaxLag: c.MaxLag, KeepRetention: c.KeepRetention, Cuts: c.Cuts, Reverses: reverses,
	}, Reset: resets(parsed, rate)}}
	if w.node, err = s.Node(); err != nil {
		return err
	}
	for _, step := range []func() error{w.makePlan, w.compareAll, w.countStrays, w.show} {
		if err := step(); err != nil {
			return err
		}
	}
	if c.DryRun {
		return report(s, w.result(), "Nothing was changed.")
	}
	if question := w.question(); question != "" {
		if err := s.Confirm(c.Yes, question); err != nil {
			return err
		}
	}
	w.request.Confirm = len(w.plan.Risks) > 0
	if err := w.saveDiverged(); err != nil {
		return err
	}
	shown := w.plan.Notes
	if err := w.send(false); err != nil {
		return err
	}
	printNewNotes(s, w.plan.Notes, shown)
	return report(s, w.result(), "Mirror %s follows %s. See mirror status.", c.Name,
		countTopics(len(w.plan.Topics)))
}

func (w *adding) result() any {
	return struct {
		api.Plan
		Saved []*strays `json:"saved"`
	}{w.plan, append([]*strays{}, w.strays...)}
}

func (w *adding) makePlan() error {
	err := w.send(true)
	for i := range w.plan.Topics {
		if topic := &w.plan.Topics[i]; topic.State == api.Returns && w.replaced[topic.ID] {
			topic.State = api.Diverged
		}
	}
	return err
}

func (w *adding) send(dryRun bool) (err error) {
	w.request.DryRun = dryRun
	if w.plan, err = w.node.AddMirror(w.Context, w.request); err != nil || len(w.plan.Refusals) == 0 {
		return err
	}
	if len(w.plan.Refusals) == 1 {
		return errors.New(w.plan.Refusals[0])
	}
	for _, refusal := range w.plan.Refusals {
		w.Note("Refused: %s.", refusal)
	}
	return fmt.Errorf("the mirror is refused for %d reasons", len(w.plan.Refusals))
}

func (w *adding) topicsIn(state string) []api.PlannedTopic {
	return rules.Filter(w.plan.Topics, func(topic api.PlannedTopic) bool { return topic.State == state })
}

// compareAll adopts the topics that are there already, if their records agree with the source's.
func (w *adding) compareAll() (err error) {
	for i := range w.plan.Topics {
		topic := &w.plan.Topics[i]
		if topic.ID == "" || topic.State == api.Empty {
			continue
		}
		if w.logs == nil {
			if w.logs, err = openLogs(w.Session, w.node, w.plan.Mirror); err != nil {
				return err
			}
		}
		if topic.State == api.Diverged {
			continue
		}
		switch err := w.recognize(topic); {
		case err == nil:
			w.request.Adopt = append(w.request.Adopt, api.Adoption{Topic: topic.Name, ID: topic.ID, Ends: topic.Ends})
		case !errors.Is(err, rules.ErrDifferent):
			return err
		case topic.State == api.Returns:
			topic.State, w.replaced[topic.ID] = api.Diverged, true
		case topic.Name == image.SchemasTopic:
			return fmt.Errorf("the schema registry of this cluster has schemas of its own, whose ids mean others at "+
				"the source (%w); leave the source's out with --except %s", err, topic.Name)
		default:
			return fmt.Errorf("this cluster has a topic %s that is no copy of the source's (%w); delete it, or leave "+
				"it out with --except", topic.Name, err)
		}
	}
	return nil
}

// window is how many offsets are compared at the end of a partition.
const window = 500

// recognize compares the last records of each partition. Only a topic whose origin the source has recorded
// needs no record in common.
func (w *adding) recognize(topic *api.PlannedTopic) error {
	if !slices.Equal(topic.Stable, topic.Ends) {
		return fmt.Errorf("%w: it has an open transaction", rules.ErrDifferent)
	}
	var common atomic.Int64
	group, ctx := errgroup.WithContext(w.Context)
	group.SetLimit(atOnce)
	for index, end := range topic.Ends {
		group.Go(func() error {
			if topic.State == api.Returns {
				agreed, err := w.logs.agreeUntil(ctx, topic, int32(index), end)
				if err == nil && agreed < end {
					err = fmt.Errorf("partition %d: %w at offset %d", index, rules.ErrDifferent, agreed)
				}
				return err
			}
			equal, err := w.logs.compare(ctx, topic.Name, int32(index), max(end-window, 0), end, topic.Compacted)
			if common.Add(equal); err != nil {
				return fmt.Errorf("partition %d: %w", index, err)
			}
			return nil
		})
	}
	err := group.Wait()
	if err == nil && common.Load() == 0 && topic.State != api.Returns && sum(topic.Ends) > 0 {
		return fmt.Errorf("%w: they have none in common", rules.ErrDifferent)
	}
	return err
}

func sum(offsets []protocol.Offset) (total protocol.Offset) {
	for _, offset := range offsets {
		total += offset
	}
	return total
}

var plannedTexts = map[string]string{
	api.New: "is copied", api.Mirrored: "follows already", api.Empty: "is empty here, and is taken over",
	api.Exists: "is a copy, and becomes read-only", api.Returns: "goes on where it ended",
	api.Diverged: "is deleted and copied again",
}

func (w *adding) show() error {
	if w.JSON {
		return nil
	}
	saved, table := map[string]*strays{}, w.Table("TOPIC", "PARTITIONS", "PLAN")
	for _, s := range w.strays {
		saved[s.Topic] = s
	}
	for _, topic := range w.plan.Topics {
		text := plannedTexts[topic.State]
		if topic.State == api.Diverged && topic.Truncates {
			text = "is truncated at the fork"
			if recopied := saved[topic.Name].recopied(); recopied > 0 {
				text += fmt.Sprintf("; %d of its partitions are copied again from an earlier offset", recopied)
			}
		}
		if s := saved[topic.Name]; s != nil && s.Records > 0 {
			text += fmt.Sprintf("; %s that only this cluster has, saved to %s",
				show.Counted(s.Records, "record", "records"), s.To)
		}
		table.Row(topic.Name, topic.Partitions, text)
	}
	err := table.End()
	printNewNotes(w.Session, w.plan.Notes, nil)
	for _, risk := range w.plan.Risks {
		w.Note("Warning: %s", risk)
	}
	return err
}

// question returns "" if nothing that this cluster has is touched.
func (w *adding) question() string {
	diverged := w.topicsIn(api.Diverged)
	deleted := len(rules.Filter(diverged, func(topic api.PlannedTopic) bool { return !topic.Truncates }))
	switch adopted := len(w.request.Adopt) + len(w.topicsIn(api.Empty)); {
	case deleted > 0:
		return fmt.Sprintf("Delete %s here, with the records that the other cluster no longer keeps, and "+
			"follow it?", countTopics(deleted))
	case len(diverged) > 0:
		return fmt.Sprintf("Truncate %s here, and follow the other cluster?", countTopics(len(diverged)))
	case adopted > 0:
		return fmt.Sprintf("Make %s of this cluster read-only, and follow the source?", countTopics(adopted))
	case len(w.plan.Risks) > 0:
		return fmt.Sprintf("Change the settings of mirror %s?", w.plan.Mirror.Name)
	}
	return ""
}
