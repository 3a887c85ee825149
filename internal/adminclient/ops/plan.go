package ops

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/show"
)

// Change is a task that changes a cluster. The command line and the console both get its verdict from Plan,
// and decide nothing about it themselves.
type Change interface {
	// Plan normalises the names of the change, and refuses it if it cannot work. It changes nothing. Advice
	// that needs no consent goes to Session.Note.
	Plan(*Session) (*Plan, error)
}

// ChangeFunc makes a Change of a function.
type ChangeFunc func(*Session) (*Plan, error)

// Plan implements Change.
func (f ChangeFunc) Plan(s *Session) (*Plan, error) { return f(s) }

// Plan says what a Change would do to the cluster as it is now, and can do that.
//
//	the plan has  a person at a terminal  a script     the console
//	Harms, Final  is asked                needs --yes  asks
//	Warnings      is asked                is warned    asks
//	none of them  is not asked            goes on      shows Facts first, except for a few forms
type Plan struct {
	Question string   // such as "Delete topic orders?"
	Verb     string   // the answer that agrees, such as "Delete"
	Facts    []string // what will be, in sentences
	Table    Table    // the single changes, if there are many

	Harms    []string // a sentence for each way in which stored records are lost, or somebody is let in
	Warnings []string // a sentence for each other risk
	Final    bool     // The change cannot be undone.
	Word     string   // The console has it typed before a grave change. If it is empty, a click agrees.

	// State is the show.Digest of what the plan has seen. It leaves out what changes under an ordinary
	// load, such as the number of records.
	State string

	// Print shows the command line's form of Facts and Table. It may be nil.
	Print func() error
	// Send makes the change, and prints its result. Call Apply instead.
	Send func() error
	// Done says in a sentence what has happened, once Send has succeeded.
	Done string
}

// Table lists the single changes of a Plan.
type Table struct {
	Head  []string
	Rows  [][]string
	Texts int // the number of leading columns with text; the others have numbers
}

// NeedsYes reports whether a script has to agree to the plan in advance.
func (p *Plan) NeedsYes() bool { return p.Final || len(p.Harms) > 0 }

// Asks reports whether a person has to agree to the plan.
func (p *Plan) Asks() bool { return p.NeedsYes() || len(p.Warnings) > 0 }

// Risks returns the harms, followed by the warnings.
func (p *Plan) Risks() []string { return slices.Concat(p.Harms, p.Warnings) }

// Seen identifies what a consent to the plan covers: its state, and its number of risks.
func (p *Plan) Seen() string { return show.Digest(p.State, len(p.Harms), len(p.Warnings)) }

// ErrChanged says that a plan was not applied, because the cluster is no longer as the plan has seen it.
var ErrChanged = errors.New("nothing was changed, because the cluster is not as it was when you were asked")

// ErrUnknownOutcome is wrapped by the error of a change that was sent and not answered.
var ErrUnknownOutcome = errors.New("the change may or may not have been made")

// Apply makes the change. Its error has passed Outcome.
func (p *Plan) Apply() error { return Outcome(p.Send()) }

// Outcome wraps the error of a change in ErrUnknownOutcome if the cluster has not answered.
func Outcome(err error) error {
	if IsUnanswered(err) && !errors.Is(err, ErrUnknownOutcome) {
		return fmt.Errorf("%w, and can still take effect; check that, and whether the cluster has a quorum, "+
			"before you repeat it: %w", ErrUnknownOutcome, err)
	}
	return err
}

// ErrNoAnswer stands for the part of a response that is missing.
var ErrNoAnswer = errors.New("the cluster did not answer")

// unanswered has the errors after which a request may still be carried out. A node can answer that it is not
// the controller after it has proposed a change, and the client repeats requests that have timed out.
var unanswered = []error{
	ErrNoAnswer, context.Canceled, context.DeadlineExceeded, io.EOF, io.ErrUnexpectedEOF, io.ErrClosedPipe,
	os.ErrDeadlineExceeded, net.ErrClosed, kgo.ErrClientClosed, kerr.RequestTimedOut, kerr.NetworkException,
	kerr.NotController, kerr.NotCoordinator, kerr.CoordinatorNotAvailable, kerr.NotLeaderForPartition,
	kerr.UnknownServerError,
}

// IsUnanswered reports whether err is a timeout or a broken connection, and not a verdict of the cluster.
func IsUnanswered(err error) bool {
	// A test for net.Error would also match a failed write of the result, since every syscall.Errno is one.
	ofNetwork := errors.As(err, new(*net.OpError)) || errors.As(err, new(*url.Error))
	return ofNetwork || err != nil && kgo.IsRetryableBrokerErr(err) ||
		slices.ContainsFunc(unanswered, func(known error) bool { return errors.Is(err, known) })
}

// Perform plans a change, gets the consent that the plan needs, and applies it. yes is a consent in advance.
// A question may stay open for long, so the change is planned again after one, and refused if that differs.
func (s *Session) Perform(change Change, yes bool) error {
	plan, err := change.Plan(s)
	if err != nil {
		return err
	}
	if plan.Print != nil {
		if err := plan.Print(); err != nil {
			return err
		}
	}
	for _, risk := range plan.Risks() {
		s.Note("Warning: %s", show.Text(risk))
	}
	if !yes && plan.Asks() {
		asked, err := s.Ask(plan)
		if asked && err == nil {
			err = s.checkUnchanged(change, plan)
		}
		if err != nil {
			return err
		}
	}
	return plan.Apply()
}

func (s *Session) checkUnchanged(change Change, agreed *Plan) error {
	quiet := *s
	quiet.Notes = io.Discard
	now, err := change.Plan(&quiet)
	switch {
	case IsUnanswered(err):
		return fmt.Errorf("nothing was changed: %w", err)
	case err != nil:
		return fmt.Errorf("%w: %w", ErrChanged, err)
	case now.Seen() != agreed.Seen():
		return fmt.Errorf("%w; repeat the command", ErrChanged)
	}
	return nil
}

// Named names the things of a change in a question: "topic orders", or "3 topics".
func Named(names []string, one, many string) string {
	if len(names) == 1 {
		return one + " " + names[0]
	}
	return show.Counted(len(names), one, many)
}
