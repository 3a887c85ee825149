package pages

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/cluster"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// action is what a form does. It has either change or do.
type action struct {
	// change translates the form into the change that a command would make. Its plan decides everything else.
	change func(*pageRequest) (ops.Change, error)
	// direct applies a plan that asks nothing without showing it first.
	direct bool
	// then, which may be nil, returns where to go after the change, or "" for the page with the form.
	then func(*pageRequest, ops.Change) string
	// back, which may be nil, returns where Cancel leads in place of the page without its query.
	back func(*pageRequest) string

	// do performs what is no change of the cluster's state, such as a produce. It returns a flash message, and
	// a redirect as then does.
	do func(*pageRequest) (flash, to string, err error)
}

// question is the content of a confirmation page.
type question struct {
	*ops.Plan
	Sentences []string
	Rows      [][]string // the first ones of the table
	Back      string

	objection string // why a click has not been enough; it may be empty
}

// maxPlanRows bounds the table of a question.
const maxPlanRows = 200

// perform does what a form says, or returns the question that has to be answered first. clicked says that the
// form is the answer to a question.
func (v *pageRequest) perform(does action, clicked bool) (flash, to string, shown *question, err error) {
	if does.do != nil {
		flash, to, err = does.do(v)
		return flash, to, nil, err
	}
	change, err := does.change(v)
	if err != nil {
		return "", "", nil, err
	}
	v.clientPool.renew(v.who) // A plan must not rest on cached metadata.
	var plan *ops.Plan
	err = v.inSession(func(s *ops.Session) (err error) {
		if plan, err = change.Plan(s); err != nil {
			return err
		}
		if shown = v.questionOf(plan, does, clicked); shown != nil {
			return nil
		}
		return plan.Apply()
	})
	for i, note := range v.notes {
		v.notes[i] = formWords.Replace(note)
	}
	if err != nil || shown != nil {
		return "", "", shown, inFormWords(err)
	}
	if does.then != nil {
		to = does.then(v, change)
	}
	flash = strings.TrimSuffix(sentence(errorText(plan.Done)), ".") + "."
	if !clicked { // Nobody has seen the notes yet.
		flash = strings.Join(append([]string{flash}, v.notes...), " ")
	}
	return flash, to, nil, nil
}

// questionOf returns nil if the plan has all the consent that it needs.
func (v *pageRequest) questionOf(plan *ops.Plan, does action, clicked bool) *question {
	q := &question{Plan: plan, Sentences: append(plan.Risks(), plan.Facts...), Rows: plan.Table.Rows}
	switch {
	case clicked && v.form.Has("seen") && v.form.Get("seen") != plan.Seen():
		q.objection = "Nothing was done: this is not as it was when you were asked."
	case clicked && strings.TrimSpace(v.form.Get("word")) != plan.Word:
		q.objection = "That is not " + plan.Word + ". Nothing was changed."
	case clicked || does.direct && !plan.Asks():
		return nil
	}
	if rest := len(q.Rows) - maxPlanRows; rest > 0 {
		q.Rows = q.Rows[:maxPlanRows]
		q.Sentences = append(q.Sentences, "The table lacks "+show.Counted(rest, "further row", "further rows")+".")
	}
	if does.back != nil {
		q.Back = does.back(v)
	}
	return q
}

// ask writes the confirmation page. Its form has the first one, and the state that the plan has seen.
func (v *pageRequest) ask(w http.ResponseWriter, one *page, q *question) {
	f := v.frame(one, q)
	f.Live = false // nothing moves the button
	if q.objection != "" {
		f.Messages = append(f.Messages, message{"bad", q.objection})
	}
	v.form.Del("word")
	v.form.Set("seen", q.Seen())
	f.Again = v.form.Encode()
	v.render(w, http.StatusOK, "plan", f)
}

// formWords puts the fields of the forms in place of the flags and commands that a change names.
var formWords = strings.NewReplacer(
	"nothing to limit: give --write, --read, --cpu, --changes or --connections", "Nothing was typed to limit.",
	"--write:", "Produce:", "--read:", "Fetch:", "--cpu:", "Request time:", "--changes:", "Mutations:",
	"--connections:", "Connections:", "--host: ", "", "--topic: ", "", "--to: ", "",
	"--group goes", "A group goes", "--transaction goes", "A transactional id goes",
	"--group NAME gives it", `name it under "Groups, transactions, addresses"`,
	"--topic gives it one", "name a topic to give it one",
	"The flag is --fewer-replicas.", `Tick "Go on with fewer replicas".`,
	"give --type avro, protobuf or json", "choose its format",
	"--reference NAME=SUBJECT names", "a line NAME=SUBJECT under References names",
	"--partitions takes", "Partitions takes", ": see acl allow --help", "", "; role list shows who is", "",
	"; acl list shows which there are", "", "; quota list shows which there are", "",
	"; topic list shows which there are", "", "; topic show --all lists them", "",
	"; schema list shows the subjects", "",
)

// refusedError is the refusal of a change by a cluster that is well.
type refusedError struct {
	error
	text string
}

func (r *refusedError) Error() string { return r.text }
func (r *refusedError) Unwrap() error { return r.error }

// inFormWords words the error of a change for its form. It marks a verdict, as opposed to an outage.
func inFormWords(err error) error {
	refused, ofNode := errors.AsType[*nodeapi.RefusedError](err)
	if err == nil || ops.IsUnanswered(err) || registryStatus(err) >= http.StatusInternalServerError ||
		ofNode && refused.Code >= http.StatusInternalServerError {
		return err
	}
	return &refusedError{err, formWords.Replace(err.Error())}
}

// nodeChange returns a change of the admin API. It needs ALTER on the cluster.
func (v *pageRequest) nodeChange(change admin.Change) ops.Change {
	return &cluster.Action{Node: v.node(v.host.NodeID), Change: change}
}

// awaitMetadata polls done for up to settleTime, so that the next page shows a change that has yet to reach
// this node's metadata.
func (v *pageRequest) awaitMetadata(done func() bool) {
	ctx, cancel := context.WithTimeout(v.ctx, settleTime)
	defer cancel()
	for {
		v.clientPool.renew(v.who)
		if done() || backoff.Sleep(ctx, settleTime/20) != nil {
			return
		}
	}
}

const settleTime = 2 * time.Second
