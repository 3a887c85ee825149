package mirrors

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/show"
)

// Failover is chronik-server mirror failover.
type Failover struct {
	Selection
	AsIs          bool `name:"as-is" help:"Open the topics as they are, even if the source answers or a transaction is split."`
	Consistent    bool `name:"consistent" help:"Go back to the newest cut however old it is, or fail."`
	AbandonSource bool `name:"abandon-source" help:"Fail over although the source answers."`
	NoFence       bool `name:"no-fence" help:"Leave a Chronik source writable when it is back."`
	Fence         bool `name:"fence" hidden:"" help:"Make a Chronik source read-only when it is back, which is the default."`
	Drill         bool `name:"drill" help:"Only rehearse: the source goes on, and mirror discard takes the topics back."`
	Yes           bool `name:"yes" short:"y" help:"Do not ask."`
}

const drillRemark = "These topics are not copied until mirror discard, which deletes what clients write here."

const failoverRemark = "What the source has taken within AGE may be lost, LAG records at least, and open " +
	"transactions are aborted."

// Run returns when the topics are writable.
func (f *Failover) Run(s *session.Session, parsed *kong.Context) error {
	return completeCommands(parsed, f.run(s))
}

func (f *Failover) run(s *session.Session) error {
	request := f.change(api.Failover)
	request.Fence = f.Fence || !f.NoFence && !f.Drill // A node of release 0.5.0 fences only if it is asked to.
	request.Consistent, request.Drill = f.Consistent, f.Drill
	request.AsIs, request.AbandonSource, request.NoFence = f.AsIs, f.AbandonSource, f.NoFence
	w, err := beginSwitch(s, request)
	if err != nil {
		return err
	}
	if !f.Consistent && !f.Drill && w.isUnchecked() {
		return fmt.Errorf("%w. To go back to a cut, run %s. To open the topics as they are, which can split a "+
			"transaction, run %s", errUnchecked, request.Command(api.Failover, "--consistent"), f.asIsCommand())
	}
	if f.Yes && w.changed.SourceGone { // Without a question in between, a second probe would only cost time.
		w.request.AbandonSource = true
	}
	question, remark := "Fail over "+countTopics(len(w.following())), failoverRemark
	if f.Drill {
		question, remark = "Begin a drill with "+countTopics(len(w.following())), drillRemark
	}
	if cut := w.changed.Cut; cut != nil {
		remark += fmt.Sprintf(" The topics and their groups go back to %s, and later records are saved.",
			cut.At.Local().Format(timeLayout))
	}
	if err := w.confirm(f.Yes, question, remark); err != nil {
		return err
	}
	// After a drill, the records come again from a source that runs.
	if w.changed.Cut != nil && !(f.Drill && w.isCurrent()) {
		if err := w.saveBeyondCut(); err != nil {
			w.Note("These topics may have stopped. Repeat the command, or give it up with mirror resume.")
			if strings.Contains(err.Error(), api.CommandStart) {
				return err
			}
			return fmt.Errorf("%w. To open the topics as they are, which can split a "+
				"transaction, run %s", err, f.asIsCommand())
		}
	}
	if err := w.send(); err != nil {
		return err
	}
	if err := w.awaitWritable(); err != nil {
		return err
	}
	if s.JSON {
		return s.Value(w.result())
	}
	return w.printLosses()
}

var errUnchecked = errors.New("the node runs an older version, which checks neither for a source that " +
	"answers nor for transactions")

// isUnchecked reports whether the node would open topics as they are without having been asked to.
func (w *switching) isUnchecked() bool {
	return !w.changed.Checked && !w.request.AsIs && len(w.following()) > 0
}

// asIsCommand returns this command in the form that needs neither a cut nor a topic for later records.
func (f *Failover) asIsCommand() string {
	request, flags := f.change(api.Failover), []string{"--as-is"}
	if f.Drill {
		flags = append(flags, "--drill")
	} else if f.NoFence {
		flags = append(flags, "--no-fence")
	}
	return request.Command(api.Failover, flags...)
}

func (w *switching) isCurrent() bool {
	return !slices.ContainsFunc(w.following(), func(topic api.Topic) bool { return topic.State != api.Current })
}

const timeLayout = time.DateTime + " MST"

// saveBeyondCut stops the topics, and saves the records that the failover removes.
func (w *switching) saveBeyondCut() error {
	freeze := w.request
	freeze.Action = api.Freeze
	frozen, err := w.node.ChangeMirror(w.Context, freeze)
	if err != nil || frozen.Cut == nil {
		return err
	}
	logs, err := openLogs(w.Session, w.node, w.mirror.Settings)
	if err != nil {
		return err
	}
	saver, err := newSaver(w.Session, logs)
	if err != nil {
		return err
	}
	w.request.CutAt = frozen.Cut.At.UnixMilli()
	for _, topic := range frozen.Cut.Topics {
		found := &strays{Topic: topic.Name, To: strayName(topic.Name, topic.ID, w.request.CutAt)}
		for index, fork := range topic.Forks {
			found.partitions = append(found.partitions,
				strayRange{fork: fork, from: fork.Stable, end: topic.Ends[index]})
		}
		if err := saver.save(found); err != nil {
			return err
		}
		if found.Records > 0 {
			w.saved = append(w.saved, found)
		}
	}
	return nil
}

// printLosses names each partition that lacks records, has aborted transactions, or was not current.
func (w *switching) printLosses() error {
	failedOver := rules.Filter(w.topics, func(topic api.Topic) bool { return topic.FailedOver })
	if len(failedOver) == 0 && len(w.topics) > 0 {
		return w.Line("A promotion has made %s writable with all records of the source. Nothing is missing.",
			countTopics(len(w.topics)))
	}
	table, rows := w.Table("TOPIC", "PARTITION", "FORK", "MISSING", "COMPLETE AS OF", "ABORTED"), 0
	var oldest time.Time
	for _, topic := range failedOver {
		for _, p := range topic.Partitions {
			if p.Fork == nil {
				table.Row(topic.Name, p.Index, show.Right("0"), "all", "never", "")
				rows++
				continue
			}
			asOf, missing := "unknown", "unknown"
			if at := time.UnixMilli(p.Fork.CurrentAt); p.Fork.CurrentAt > 0 {
				if asOf = at.Format(time.DateTime); oldest.IsZero() || at.Before(oldest) {
					oldest = at
				}
			}
			if p.Fork.SourceEnd >= 0 {
				missing = fmt.Sprintf("%d or more", max(p.Fork.SourceEnd-p.Fork.Offset, 0))
			}
			if p.Fork.SourceEnd != p.Fork.Offset || p.Fork.AbortedCount > 0 || p.Fork.CurrentAt == 0 {
				table.Row(topic.Name, p.Index, show.Right(fmt.Sprint(p.Fork.Offset)), missing, asOf, abortedText(&p))
				rows++
			}
		}
	}
	sentence := "Failed over %s. Clients may write here now."
	if w.request.Drill {
		sentence = "A drill has begun with %s. Clients may write here until mirror discard."
	}
	err := w.Line(sentence, countTopics(len(w.topics)))
	if !oldest.IsZero() {
		err = errors.Join(err, w.Line("Records that the source has taken after %s may be missing.",
			oldest.Format(timeLayout)))
	}
	if rows > 0 {
		err = errors.Join(err, w.Line(""), table.End())
	}
	w.printAdvice()
	return err
}

func (w *switching) printAdvice() {
	cutTimes := map[int64]bool{}
	for _, topic := range w.topics {
		if topic.Name != image.SchemasTopic {
			cutTimes[topic.CutAt.UnixMilli()] = true
		}
	}
	isCut := len(cutTimes) == 1 && !cutTimes[time.Time{}.UnixMilli()]
	switch {
	case len(w.topics) == 0:
		return
	case isCut && len(w.request.Topics) > 0:
		w.Note("Within these topics, each transaction is whole or absent. Other topics may have another state.")
	case isCut:
		w.Note("Each transaction is whole or absent, and the groups are at the offsets that belong to them.")
	case w.request.AsIs || w.request.Drill || len(cutTimes) > 1:
		w.Note("A transaction may be here in some partitions only, so exactly-once applications have to rebuild " +
			"their state.")
	}
	if w.request.NoFence {
		w.Note("Keep clients away from the source, and run mirror reverse there when it is back.")
	} else if !w.request.Drill {
		w.Note("A Chronik source becomes read-only once this cluster reaches it; run mirror reverse there. Keep " +
			"clients away from it until then, and from Kafka for good.")
	}
}

// Discard is chronik-server mirror discard.
type Discard struct {
	Selection
	Yes bool `name:"yes" short:"y" help:"Do not ask."`
}

// Run returns when the metadata has the topics following again.
func (d *Discard) Run(s *session.Session) error {
	request := d.change(api.Discard)
	request.DryRun = true
	changed, err := change(s, request)
	if err != nil {
		return err
	}
	if len(changed.Topics) == 0 {
		return report(s, changed, "No such topic is in a drill.")
	}
	shown := changed.Notes
	printNewNotes(s, shown, nil)
	question := fmt.Sprintf("Delete what the drill has written to %s (%s), and take its groups back?",
		api.Few(changed.Topics), show.Counted(changed.Discarded, "offset", "offsets"))
	if err := s.Confirm(d.Yes, question); err != nil {
		return err
	}
	request.DryRun, request.Topics = false, changed.Topics
	if changed, err = change(s, request); err != nil {
		return err
	}
	printNewNotes(s, changed.Notes, shown)
	return report(s, changed, "The drill is discarded, and mirror %s goes on with %s.", d.Name,
		api.Few(changed.Topics))
}

func abortedText(p *api.Partition) string {
	var all []string
	for _, transaction := range p.Fork.Aborted {
		all = append(all, fmt.Sprintf("producer %d from offset %d", transaction.Producer, transaction.First))
	}
	return api.Few(append(all, make([]string, p.Fork.AbortedCount-len(all))...))
}

// Remove is chronik-server mirror remove.
type Remove struct {
	Name string `arg:"" name:"name" help:"Name of the mirror."`
	AsIs bool   `name:"as-is" help:"Open the topics that still follow, even if the source answers or a transaction is split."`
	Yes  bool   `name:"yes" short:"y" help:"Do not ask."`
}

const removeRemark = "These topics stop following, and become writable as they are."

// Run removes the mirror.
func (r *Remove) Run(s *session.Session, parsed *kong.Context) error {
	w, err := beginSwitch(s, api.Change{Name: r.Name, Action: api.Remove, AsIs: r.AsIs})
	if err == nil && w.isUnchecked() {
		err = fmt.Errorf("%w. To open the topics as they are, run %s", errUnchecked,
			w.request.Command(api.Remove, "--as-is"))
	}
	if err == nil {
		err = w.confirmAndSend(r.Yes, "Remove the mirror "+r.Name, removeRemark)
	}
	if err != nil {
		return completeCommands(parsed, err)
	}
	return report(s, api.Changed{Topics: w.names}, "Mirror %s is removed. Its topics, ACLs and users stay.",
		r.Name)
}
