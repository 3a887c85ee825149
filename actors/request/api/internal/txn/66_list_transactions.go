package txn

import (
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// ListTransactions, versions 0-2
//
//	1    a filter of how long transactions run (KIP-994)
//	2    a pattern of transactional ids, in RE2 (KIP-1152)
//
// Each broker lists the ids that it coordinates. A user who may describe the cluster can ask for an
// admintag.Coverage, but not together with a pattern, by which hidden ids could be guessed.

// maxPattern limits the length of a transactional id pattern, in bytes.
const maxPattern = 4096

// TryListTransactions rejects a request with an invalid pattern, and returns nil for any other.
func TryListTransactions(_ *request.Env, _ request.Client, r *protocol.Request) kmsg.Response {
	if _, err := idPattern(r.Body.(*kmsg.ListTransactionsRequest)); err != nil {
		response := kmsg.NewPtrListTransactionsResponse()
		response.ErrorCode = int16(protocol.InvalidRegularExpression)
		return response
	}
	return nil
}

// idPattern returns the pattern of a request, which has to match a whole id; nil if there is none.
func idPattern(body *kmsg.ListTransactionsRequest) (*regexp.Regexp, error) {
	if body.TransactionalIDPattern == nil || *body.TransactionalIDPattern == "" {
		return nil, nil
	}
	if len(*body.TransactionalIDPattern) > maxPattern {
		return nil, protocol.Errorf(protocol.InvalidRegularExpression, "pattern is longer than %d", maxPattern)
	}
	// The pattern is first parsed alone: the text that is put around it must not complete it.
	parsed, err := syntax.Parse(*body.TransactionalIDPattern, syntax.Perl)
	if err != nil {
		return nil, err
	}
	return regexp.Compile(`\A(?:` + parsed.String() + `)\z`)
}

// ListTransactions handles ListTransactions requests.
func ListTransactions(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ListTransactionsRequest)
	l := &transactionList{env: env, client: client, code: protocol.CoordinatorNotAvailable}
	var states []transaction.State
	for _, name := range body.StateFilters {
		if state, known := transaction.StateOf(name); known {
			states = append(states, state)
		} else {
			l.unknown = append(l.unknown, name)
		}
	}
	pattern, _ := idPattern(body) // it was checked
	_, asked := admintag.FindCoverage(&body.UnknownTags)
	l.reportsCoverage = asked && pattern == nil && env.May(client, acl.Describe, acl.Cluster)
	now := env.Now().UnixMilli()
	l.keep = func(s *coordinator.Summary) bool {
		switch {
		case len(body.StateFilters) > 0 && !slices.Contains(states, s.State):
		case len(body.ProducerIDFilters) > 0 && !slices.Contains(body.ProducerIDFilters, s.ProducerID):
		case body.DurationFilterMillis >= 0 && now-s.Started <= body.DurationFilterMillis:
		case pattern != nil && !pattern.MatchString(s.ID):
		default:
			return true
		}
		return false
	}
	return l
}

// transactionList is the task of a ListTransactions request.
//
//	asking the manager       who the coordinators are
//	asking the coordinators  what ids they have
//	done
type transactionList struct {
	env     *request.Env
	client  request.Client
	keep    func(*coordinator.Summary) bool
	unknown []string // state filters that name no known state
	code    protocol.Code
	ids     []coordinator.Summary
	missing int // coordinators that have not answered

	reportsCoverage bool
	coverage        admintag.Coverage
}

// Start implements call.Task.
func (l *transactionList) Start(q *call.Questions) {
	q.Ask(l.env.Transactions, func(replyTo kit.Address, token uint64) kit.Request {
		return coordinatorkit.List{ReplyTo: replyTo, Token: token}
	})
}

// Answer implements call.Task.
func (l *transactionList) Answer(q *call.Questions, reply any) {
	switch m := reply.(type) {
	case coordinatorkit.Listed:
		if m.Err != nil {
			return
		}
		l.code, l.missing = protocol.None, len(m.Coordinators)
		for _, one := range m.Coordinators {
			q.Ask(one, func(replyTo kit.Address, token uint64) kit.Request {
				return coordinator.List{Keep: l.keep, ReplyTo: replyTo, Token: token}
			})
		}
	case coordinator.Listed:
		l.missing--
		l.ids = append(l.ids, m.IDs...)
		if m.Partition != coordinator.NoPartition {
			l.coverage.Partitions = append(l.coverage.Partitions, m.Partition)
		}
		if m.Code != protocol.None {
			l.code = m.Code
		}
	}
}

// Response implements call.Task.
func (l *transactionList) Response() kmsg.Response {
	response := kmsg.NewPtrListTransactionsResponse()
	response.UnknownStateFilters = l.unknown
	if response.ErrorCode = int16(l.code); l.missing > 0 {
		response.ErrorCode = int16(protocol.CoordinatorNotAvailable)
	}
	if response.ErrorCode != 0 {
		return response
	}
	slices.SortFunc(l.ids, func(a, b coordinator.Summary) int { return strings.Compare(a.ID, b.ID) })
	for i := range l.ids {
		if !l.env.May(l.client, acl.Describe, acl.TransactionalID(l.ids[i].ID)) {
			l.coverage.Hidden = true
			continue
		}
		one := kmsg.NewListTransactionsResponseTransactionState()
		one.TransactionalID, one.ProducerID = l.ids[i].ID, l.ids[i].ProducerID
		one.TransactionState = l.ids[i].State.String()
		response.TransactionStates = append(response.TransactionStates, one)
	}
	if l.reportsCoverage {
		if topic := l.env.Image().Topic(image.TransactionsTopic); topic != nil {
			l.coverage.Total = len(topic.Partitions)
		}
		l.coverage.AddTo(&response.UnknownTags)
	}
	return response
}

// Deadline implements call.Task.
func (l *transactionList) Deadline() time.Duration { return l.env.Settings.RequestTimeout }
