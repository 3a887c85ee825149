package groups

import (
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/coordinator"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// ListGroups, versions 0-5
//
//	3    flexible
//	4    a filter of states, the state (KIP-518)
//	5    a filter of types, the type (KIP-848)
//
// Each broker lists the groups that it coordinates, one coordinator after the other, each in the order of
// their names. Sorting them all would take longer than everything else in a large list.
func ListGroups(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.ListGroupsRequest)
	return &groupList{env: env, client: client, request: body, code: protocol.CoordinatorNotAvailable}
}

// groupList is the task of a ListGroups request.
//
//	asking the manager       who the coordinators are
//	asking the coordinators  what groups they have
//	done
type groupList struct {
	env     *request.Env
	client  request.Client
	request *kmsg.ListGroupsRequest
	code    protocol.Code
	groups  map[uint64][]*groupactor.Summary // of each coordinator, by token
	count   int
	missing int // coordinators that have not answered
}

// Start implements call.Task.
func (l *groupList) Start(q *call.Questions) {
	q.Ask(l.env.Groups, func(replyTo kit.Address, token uint64) kit.Request {
		return coordinatorkit.List{ReplyTo: replyTo, Token: token}
	})
}

// Answer implements call.Task.
func (l *groupList) Answer(q *call.Questions, reply any) {
	switch m := reply.(type) {
	case coordinatorkit.Listed:
		if m.Err != nil {
			return
		}
		l.code, l.missing, l.groups = protocol.None, len(m.Coordinators), map[uint64][]*groupactor.Summary{}
		for _, one := range m.Coordinators {
			q.Ask(one, func(replyTo kit.Address, token uint64) kit.Request {
				return coordinator.List{ReplyTo: replyTo, Token: token}
			})
		}
	case coordinator.Listed:
		l.missing--
		l.count += len(m.Groups)
		l.groups[m.Token] = m.Groups
		if m.Code != protocol.None {
			l.code = m.Code
		}
	}
}

// Response implements call.Task.
func (l *groupList) Response() kmsg.Response {
	response := kmsg.NewPtrListGroupsResponse()
	if response.ErrorCode = int16(l.code); l.missing > 0 {
		response.ErrorCode = int16(protocol.CoordinatorNotAvailable)
	}
	if response.ErrorCode != 0 {
		return response
	}
	all := l.env.May(l.client, acl.Describe, acl.Cluster)
	response.Groups = make([]kmsg.ListGroupsResponseGroup, 0, l.count)
	for _, part := range kit.InOrder(l.groups) {
		for _, summary := range part {
			if l.includes(summary, all) {
				one := kmsg.NewListGroupsResponseGroup()
				one.Group, one.ProtocolType = summary.Group, summary.ProtocolType
				one.GroupState, one.GroupType = summary.State, summary.Type
				response.Groups = append(response.Groups, one)
			}
		}
	}
	return response
}

// includes reports whether a group matches the filters of the request and the client may describe it. all
// means that the client may describe every group.
func (l *groupList) includes(summary *groupactor.Summary, all bool) bool {
	return matchesFilter(l.request.StatesFilter, summary.State) &&
		matchesFilter(l.request.TypesFilter, summary.Type) &&
		(all || l.env.May(l.client, acl.Describe, acl.Group(summary.Group)))
}

// matchesFilter reports whether filter contains word, ignoring case. An empty filter matches everything.
func matchesFilter(filter []string, word string) bool {
	return len(filter) == 0 || slices.ContainsFunc(filter, func(one string) bool {
		return strings.EqualFold(one, word)
	})
}

// Deadline implements call.Task.
func (l *groupList) Deadline() time.Duration { return l.env.Settings.RequestTimeout }
