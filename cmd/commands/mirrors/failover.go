package mirrors

import (
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/adminclient/show"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// Failover is chronik-server mirror failover.
type Failover struct {
	Selection
	Fence bool `name:"fence" help:"Make these topics read-only at a Chronik source as soon as it can be reached."`
	Yes   bool `name:"yes" short:"y" help:"Do not ask."`
}

const failoverRemark = "What the source has taken within AGE may be lost, LAG records at least, and open " +
	"transactions are aborted. If the source runs, use mirror promote."

// Run returns when the topics are writable.
func (f *Failover) Run(s *session.Session) error {
	request := f.change(api.Failover)
	request.Fence = f.Fence
	w, err := beginSwitch(s, request)
	if err == nil {
		err = w.confirmAndSend(f.Yes, "Fail over "+countTopics(len(w.following())), failoverRemark)
	}
	if err == nil {
		err = w.awaitWritable()
	}
	if err != nil {
		return err
	}
	if s.JSON {
		return s.Value(w.result())
	}
	return w.printLosses()
}

// printLosses names each partition that lacks records, has aborted transactions, or was not current.
func (w *switching) printLosses() error {
	table, rows := w.Table("TOPIC", "PARTITION", "FORK", "MISSING", "COMPLETE AS OF", "ABORTED"), 0
	var oldest time.Time
	for _, topic := range w.topics {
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
	err := w.Line("Failed over %s. Clients may write here now.", countTopics(len(w.topics)))
	if !oldest.IsZero() {
		err = errors.Join(err, w.Line("Records that the source has taken after %s may be missing.",
			oldest.Format(time.DateTime+" MST")))
	}
	if rows > 0 {
		err = errors.Join(err, w.Line(""), table.End())
	}
	if len(w.topics) > 0 {
		w.Note("A transaction may be here in some partitions only, so exactly-once applications have to rebuild " +
			"their state. Keep clients away from the source, and run mirror reverse there when it is back.")
	}
	return err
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
	Yes  bool   `name:"yes" short:"y" help:"Do not ask."`
}

const removeRemark = "These topics stop following, and become writable as they are, like after " +
	"mirror failover."

// Run removes the mirror.
func (r *Remove) Run(s *session.Session) error {
	w, err := beginSwitch(s, api.Change{Name: r.Name, Action: api.Remove})
	if err == nil {
		err = w.confirmAndSend(r.Yes, "Remove the mirror "+r.Name, removeRemark)
	}
	if err != nil {
		return err
	}
	return report(s, api.Changed{Topics: w.names}, "Mirror %s is removed. Its topics, ACLs and users stay.",
		r.Name)
}
