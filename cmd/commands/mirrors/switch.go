package mirrors

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

// writableTimeout is how long a command waits for the partitions once the metadata has its change.
const writableTimeout = time.Minute

// problemPatience is how long a dry run lets the mirror retry, since a coordinator may just be loading.
const problemPatience = 2 * api.CurrentWithin

// switching is a change that makes topics writable.
type switching struct {
	*session.Session
	node    *nodeapi.Client
	request api.Change
	names   []string    // of the topics that are meant
	topics  []api.Topic // as they were last seen
	mirror  api.Mirror
	changed api.Changed // the last response
	saved   []*strays
}

// beginSwitch checks a request, and finds the state of its topics.
func beginSwitch(s *session.Session, request api.Change) (*switching, error) {
	node, err := s.Node()
	if err != nil {
		return nil, err
	}
	trial := request
	trial.DryRun = true
	changed, err := node.ChangeMirror(s.Context, trial)
	if err != nil {
		return nil, err
	}
	w := &switching{Session: s, node: node, request: request, names: changed.Topics, changed: changed}
	return w, w.await(0, func() bool { return true })
}

func (w *switching) await(within time.Duration, done func() bool) error {
	_, err := await(w.Context, w.node, w.request.Name, within, func(status api.Status) bool {
		w.mirror, w.topics = status.Mirrors[0], topicsNamed(status, w.names)
		return done()
	})
	return err
}

func (w *switching) following() []api.Topic {
	return rules.Filter(w.topics, func(topic api.Topic) bool { return !topic.Promoted })
}

func (w *switching) confirmAndSend(yes bool, verb, remark string) error {
	if err := w.confirm(yes, verb, remark); err != nil {
		return err
	}
	return w.send()
}

// confirm shows the topics that still follow with a remark, and asks.
func (w *switching) confirm(yes bool, verb, remark string) error {
	following := w.following()
	if len(following) > 0 && !w.JSON {
		if err := printTopics(w.Session, following); err != nil {
			return err
		}
		w.printNotes()
		w.Note("%s", remark)
	} else if !w.JSON {
		printNewNotes(w.Session, w.changed.Notes, nil)
	}
	if len(following) > 0 || w.request.Action == api.Remove {
		return w.Confirm(yes, verb+"?")
	}
	return nil
}

func (w *switching) send() (err error) {
	shown := w.changed.Notes
	w.changed, err = w.node.ChangeMirror(w.Context, w.request)
	if w.names = w.changed.Topics; w.JSON || !slices.Equal(shown, w.changed.Notes) {
		printNewNotes(w.Session, w.changed.Notes, nil)
	}
	return err
}

// awaitWritable returns an error that names the partitions which are not writable in time.
func (w *switching) awaitWritable() error {
	var closed []string
	err := w.await(writableTimeout, func() bool {
		closed = nil
		for _, topic := range w.topics {
			for _, p := range topic.Partitions {
				if p.State != api.Promoted {
					closed = append(closed, fmt.Sprintf("%s-%d", topic.Name, p.Index))
				}
			}
		}
		return len(closed) == 0
	})
	if err == nil && len(closed) > 0 {
		return fmt.Errorf("%s will be writable once there is a leader; see cluster status, and repeat the command "+
			"for its report", api.Few(closed))
	}
	return err
}

// Promote is chronik-server mirror promote.
type Promote struct {
	Selection
	Timeout          time.Duration `name:"timeout" default:"2m" placeholder:"TIME" help:"Give up after this time, and leave the source in charge (default 2m)."`
	ReadOnlyFor      time.Duration `name:"read-only-for" placeholder:"TIME" help:"Give up once the source has been read-only for so long (default 30s)."`
	NoCatchUp        bool          `name:"no-catch-up" help:"Make the source read-only before the copy has caught up, for up to --timeout."`
	AllowStaleGroups bool          `name:"allow-stale-groups" help:"Let groups that have members here keep their offsets."`
	Redirect         bool          `name:"redirect" help:"Afterwards have the source send its producers and consumers to their bootstrap address."`
	DryRun           bool          `name:"dry-run" help:"Only check that nothing would hold up the promotion."`
	Yes              bool          `name:"yes" short:"y" help:"Do not ask."`
}

const promoteRemark = "A Chronik source becomes read-only. Kafka does not, so " +
	"stop or move its producers first: the promotion waits until it has been quiet for 5 s."

// Run returns when the topics are writable, or the promotion has been given up.
func (p *Promote) Run(s *session.Session, parsed *kong.Context) error {
	return completeCommands(parsed, p.offerWayOn(p.run(s)))
}

// offerWayOn adds the command that accepts what a promotion has waited for, if there is one. err may be nil.
func (p *Promote) offerWayOn(err error) error {
	request, flags := p.change(api.Promote), []string{"--timeout", p.Timeout.String()}
	mentions := func(text string) bool { return err != nil && strings.Contains(err.Error(), text) }
	isStale := mentions("--allow-stale-groups")
	isSlow := !isStale &&
		(mentions("ends at offset") || mentions("open transaction") || mentions("--read-only-for"))
	if isStale || p.AllowStaleGroups {
		flags = append(flags, "--allow-stale-groups")
	}
	if isSlow || p.NoCatchUp {
		flags = append(flags, "--no-catch-up")
	}
	if p.Redirect {
		flags = append(flags, "--redirect")
	}
	switch command := request.Command(api.Promote, flags...); {
	case isStale:
		return fmt.Errorf("%w. With %s, they may repeat or skip records", err, command)
	case isSlow && !p.NoCatchUp && (mentions("given up") || mentions("would wait")):
		return fmt.Errorf("%w. With %s, the source's producers wait for up to that timeout", err, command)
	}
	return err
}

func (p *Promote) run(s *session.Session) error {
	request := p.change(api.Promote)
	request.NoCatchUp, request.AllowStaleGroups = p.NoCatchUp, p.AllowStaleGroups
	request.Timeout, request.ReadOnlyFor, request.Redirect = p.Timeout, p.ReadOnlyFor, p.Redirect
	w, err := beginSwitch(s, request)
	if err != nil {
		return err
	}
	if err := w.checkPromotable(); err != nil {
		return err
	}
	if p.DryRun {
		return w.rehearse()
	}
	if p.Redirect && len(w.following()) > 0 { // An obstacle would otherwise cost the whole timeout.
		check := request
		check.Action, check.ReadOnlyFor, check.NoCatchUp, check.AllowStaleGroups = api.Check, 0, true, true
		if _, err := w.node.ChangeMirror(w.Context, check); err != nil {
			return err
		}
	}
	earlier := w.failedOver()
	if err := w.confirmAndSend(p.Yes, "Promote "+countTopics(len(w.following())), promoteRemark); err != nil {
		return err
	}
	if err := w.awaitPromotion(p.Timeout); err != nil {
		if s.Interrupted(err) {
			s.Note("The promotion goes on. Repeat the command to watch it, or give it up with mirror resume.")
		}
		return err
	}
	if err := w.awaitWritable(); err != nil {
		return err
	}
	if p.Redirect {
		if err := w.awaitRedirect(); err != nil {
			return err
		}
	}
	return w.reportPromotion(earlier)
}

func (w *switching) awaitRedirect() error {
	const within = 30 * time.Second
	if err := w.await(within, func() bool { return w.mirror.Redirected }); err != nil || w.mirror.Redirected {
		return err
	}
	w.printNotes()
	return errors.New("the topics are promoted, but the source keeps its clients; --redirect has to be " +
		"given with the promotion of the last topic")
}

func (w *switching) checkPromotable() error {
	for _, topic := range w.topics {
		if topic.State == api.Failed {
			return fmt.Errorf("topic %s cannot be promoted: %s", topic.Name, topic.Problem)
		}
	}
	if len(w.request.Topics) == 0 && len(w.mirror.Uncopied) > 0 {
		return fmt.Errorf("the mirror cannot copy %s, and mirror status says why; repair that, or name the "+
			"topics to promote", api.Few(w.mirror.Uncopied))
	}
	return nil
}

// rehearse fails with what a promotion would wait for, and changes nothing.
func (w *switching) rehearse() error {
	w.request.Action = api.Check
	if _, err := w.node.ChangeMirror(w.Context, w.request); err != nil {
		return err
	}
	err := w.await(problemPatience, func() bool { return w.checkCopied() == nil })
	if err := cmp.Or(err, w.checkPromotable(), w.checkCopied()); err != nil {
		return err
	}
	w.printNotes()
	return report(w.Session, w.result(), "Nothing holds up the promotion of %s. Nothing was changed.",
		countTopics(len(w.following())))
}

// checkCopied fails with what the last status does not report as copied.
func (w *switching) checkCopied() error {
	if len(w.following()) > 0 && slices.Contains(w.mirror.Parts, api.Part{Name: api.Topics}) {
		return errors.New("a promotion would wait: the controller has not compared the clusters yet")
	}
	for _, part := range w.mirror.Parts {
		if part.Problem != "" && part.Name != api.Schemas {
			return fmt.Errorf("a promotion would wait: the %s cannot be copied: %s", part.Name, part.Problem)
		}
	}
	for _, topic := range w.following() {
		if topic.Problem != "" {
			return fmt.Errorf("a promotion would wait: topic %s: %s", topic.Name, topic.Problem)
		}
	}
	return nil
}

// printNotes says which groups and users will differ from those of the source.
func (w *switching) printNotes() {
	printNewNotes(w.Session, slices.Concat(w.mirror.Notes, w.changed.Notes), nil)
}

func (w *switching) failedOver() []string {
	return topicNames(w.topics, func(topic api.Topic) bool { return topic.FailedOver })
}

// reportPromotion fails unless the command has got what it was asked for. earlier are the topics that had
// been failed over before it.
func (w *switching) reportPromotion(earlier []string) error {
	following := topicNames(w.mirror.Topics, func(topic api.Topic) bool { return !topic.Promoted })
	failedOver, rest := w.failedOver(), slices.Concat(w.mirror.Uncopied, following)
	promoted := countTopics(len(w.topics) - len(failedOver))
	switch {
	case len(failedOver) > len(earlier), len(failedOver) > 0 && len(failedOver) == len(w.topics):
		return fmt.Errorf("mirror failover has made %s writable, so records of the source may be missing; repeat "+
			"it for its report", api.Few(failedOver))
	case len(rest) > 0 && len(w.request.Topics) == 0:
		return fmt.Errorf("the promotion of %s is complete, but the source has created %s meanwhile; repeat the "+
			"command", promoted, api.Few(rest))
	case len(rest) > 0:
		w.Note("The mirror goes on with %s.", countTopics(len(rest)))
	}
	if len(failedOver) > 0 {
		w.Note("An earlier failover has made %s writable.", api.Few(failedOver))
	}
	return report(w.Session, w.result(),
		"Promoted %s with all records of the source. Clients may write here now.", promoted)
}

func (w *switching) awaitPromotion(timeout time.Duration) error {
	const noteEvery = 10 * time.Second
	noted := time.Now()
	err := w.await(timeout+writableTimeout, func() bool {
		if w.mirror.Waiting != "" && time.Since(noted) > noteEvery {
			noted = time.Now()
			w.Note("Waiting: %s.", w.mirror.Waiting)
		}
		return !slices.ContainsFunc(w.following(), func(topic api.Topic) bool { return !topic.Deadline.IsZero() })
	})
	switch left := w.following(); {
	case err != nil || len(left) == 0:
		return err
	case left[0].Deadline.IsZero():
		return fmt.Errorf("the promotion was given up, and the source stays in charge of %s: %s",
			countTopics(len(left)), left[0].GivenUp)
	}
	return errors.New("the promotion has not ended in time; see mirror status and cluster status")
}

// result is the JSON of promote and failover.
func (w *switching) result() any {
	return struct {
		Topics []api.Topic `json:"topics"`
		Saved  []*strays   `json:"saved,omitempty"`
	}{append([]api.Topic{}, w.topics...), w.saved}
}
