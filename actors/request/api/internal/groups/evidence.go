package groups

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/activity"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/evidence"
)

// reportBuilder answers the evidence.Query of a DescribeGroups request. The report covers only the groups and
// topics that the client may describe, and is empty if that is true of none of the groups.
type reportBuilder struct {
	common.TopicAccess
	evidence.Report
	groups  map[string]bool // as evidence.Clip returns them
	names   []string        // of the same groups, in full
	clients activity.Clients

	allDenials   bool
	listedGroups int // in all denials; beyond evidence.MaxEntries, the report is incomplete
}

// reportEvidence returns the task for a query, or for the error in its place.
func reportEvidence(env *request.Env, client request.Client, query *evidence.Query, invalid error) call.Task {
	b := &reportBuilder{TopicAccess: common.TopicAccess{Env: env, Client: client}, groups: map[string]bool{}}
	if invalid != nil {
		b.Error, query = invalid.Error(), &evidence.Query{}
	}
	task := common.NewGroupsTask(env, client)
	for _, group := range slices.Compact(slices.Sorted(slices.Values(query.Groups))) {
		if !env.May(client, acl.Describe, acl.Group(group)) {
			continue
		}
		b.names = append(b.names, group)
		if b.groups[evidence.Clip(group)] = true; query.Histories {
			task.Items = append(task.Items, common.CoordinatorCall{Key: group, Body: groupactor.DescribeHistory{}})
		}
	}
	task.Respond = func(items []common.CoordinatorCall) kmsg.Response {
		if query.Histories {
			b.addHistories(items)
		} else if len(b.groups) > 0 {
			b.addActivity(query)
		}
		response := kmsg.NewPtrDescribeGroupsResponse()
		evidence.Attach(&response.UnknownTags, &b.Report)
		return response
	}
	return task
}

func (b *reportBuilder) addHistories(items []common.CoordinatorCall) {
	b.Histories = make(map[string]*evidence.History, len(items))
	entries := 0
	for _, item := range items {
		history, is := item.Result.(*evidence.History)
		if !is || entries > evidence.MaxEntries {
			continue
		}
		history.Commits = slices.DeleteFunc(history.Commits, func(c evidence.Commit) bool {
			return b.Hides(c.Topic)
		})
		for i := range history.Pending {
			pending := &history.Pending[i]
			pending.Partitions = slices.DeleteFunc(pending.Partitions, func(p evidence.Partition) bool {
				return b.Hides(p.Topic)
			})
		}
		for i := range history.Rebalances {
			if !b.Env.May(b.Client, acl.Describe, acl.Cluster) {
				history.Rebalances[i].Reason = "" // Clients name topics in it.
			}
		}
		b.Histories[item.Key], entries = history, entries+len(history.Commits)
	}
}

func (b *reportBuilder) addActivity(query *evidence.Query) {
	now, topics := b.Env.Now(), make(map[string]bool)
	for _, topic := range b.Visible(query.Topics) {
		topics[topic] = true
	}
	b.clients = activity.NewClients(query.Clients)
	b.Fetches, b.Incomplete = b.Env.Activity.Fetches(now, b.clients, topics)
	b.Fetches = slices.DeleteFunc(b.Fetches, func(f evidence.Fetch) bool {
		return f.ShareGroup != "" && !b.groups[f.ShareGroup]
	})
	denials, throttles := b.Env.Activity.Incidents(now)
	b.allDenials = query.AllDenials && b.Env.May(b.Client, acl.Describe, acl.Cluster)
	for denial, last := range denials {
		if denial.Group != "" || topics[denial.Topic] || b.allDenials {
			b.addDenial(denial, now.Sub(last.At))
		}
	}
	for throttle, last := range throttles {
		b.addThrottle(throttle, last.Delay, max(0, now.Sub(last.At)-last.Delay))
	}
}

// addDenial adds a denial that concerns the query, unless the ACLs allow the operation by now.
func (b *reportBuilder) addDenial(d activity.Denial, age time.Duration) {
	client, wanted := b.clients.Match(d.Client)
	if d.Group != "" {
		client, wanted = d.Client, b.groups[d.Group]
	} else if b.allDenials {
		client, wanted = d.Client, true
	}
	on := acl.Group(d.Group)
	if d.Topic != "" {
		on, wanted = acl.Topic(d.Topic), wanted && b.MayDescribe(d.Topic)
	}
	denied := request.Client{Principal: d.Principal, Host: d.Host, Groups: d.UserGroups}
	if !wanted || b.Env.May(denied, d.Operation, on) {
		return
	}
	denial := evidence.Denial{
		Client: client, Operation: d.Operation.String(), Topic: d.Topic, Group: d.Group, Age: age,
	}
	if b.Env.May(b.Client, acl.Describe, acl.Cluster) {
		denial.Principal = d.Principal
	}
	if d.Group == "" {
		if b.listedGroups > evidence.MaxEntries {
			b.Incomplete = true
			return
		}
		denial.ReadableGroups = b.readableGroups(denied)
		b.listedGroups += len(denial.ReadableGroups)
	}
	b.Denials = append(b.Denials, denial)
}

// readableGroups returns the groups of the query that a client may read. The result is never nil.
func (b *reportBuilder) readableGroups(client request.Client) []string {
	readable := []string{}
	for _, group := range b.names {
		if b.Env.May(client, acl.Read, acl.Group(group)) {
			readable = append(readable, evidence.Clip(group))
		}
	}
	return readable
}

// addThrottle adds a throttle that concerns the query, unless its quota has been removed.
func (b *reportBuilder) addThrottle(t activity.Throttle, delay, age time.Duration) {
	client, wanted := b.clients.Match(t.Client)
	set, who := b.Env.Image().Quotas(), quota.WhoIs(t.Principal, t.ID)
	limit, limited := set.Limit(who.User, who.ClientID, t.Quota)
	if t.Quota == quotas.ConnectionCreationRate { // The connection was closed before it named a client.
		limit, limited = set.LimitOfAddress(t.Host, t.Quota)
		client, wanted = t.Client, b.clients.HasHost(t.Host)
	}
	if !wanted || !limited {
		return
	}
	throttle := evidence.Throttle{Client: client, Quota: t.Quota.String(), Delay: delay, Age: age}
	if b.Env.May(b.Client, acl.DescribeConfigs, acl.Cluster) {
		throttle.Limit = limit.Value
	}
	b.Throttles = append(b.Throttles, throttle)
}
