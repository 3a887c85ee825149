package groups

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/internal/show"
)

// maxDenialAge is how long a denial can explain a group that has members. It exceeds the default session
// timeout, after which a member that is denied is removed.
const maxDenialAge = time.Minute

// checkGroupDenials looks at the denied requests that have named the group. Anyone can send those, so the
// denial of an unknown client counts only if the group is not being served.
func (d *diagnosis) checkGroupDenials() {
	for _, denial := range d.denialsOfGroup(d.Name) {
		unserved := d.stalled && denial.Age < maxDenialAge || len(d.Members) == 0 && (d.stalled || !d.read)
		member, known := match(d.readers, denial.Client)
		if !known {
			member.Client = denial.Client
		}
		if unserved || known && denial.Age < minPatience {
			d.hindered[member.ID] = true
			d.add(denialReason(denial, member), nil, describeDenial(denial))
		}
	}
}

// denialsOfGroup returns the denied requests of consumers that have named a group.
func (o *observations) denialsOfGroup(group string) []nodeDenial {
	return slices.DeleteFunc(slices.Clone(o.groupDenials[evidence.Clip(group)]), func(denial nodeDenial) bool {
		return slices.Contains(o.adminIDs, denial.ID)
	})
}

// checkTopicDenials reports whether the reader of a partition, or a former member, may not read its topic.
func (d *diagnosis) checkTopicDenials(p *Position) bool {
	denials := d.topicDenials[p.Topic]
	if len(denials) == 0 {
		return false
	}
	fetch, candidates := d.fetchOf(p), d.withFormerClients(d.candidates(p))
	for _, denial := range denials {
		if !denial.MayConcern(d.Name) {
			continue
		}
		member, known := match(candidates, denial.Client)
		readsSince := fetch.active() && fetch.Idle < max(denial.Age, time.Second)
		if !known || readsSince || denial.Host == "" && !d.isStalled(p) {
			continue
		}
		d.add(denialReason(denial, member), p, describeDenial(denial))
		return true
	}
	return false
}

// withFormerClients adds the former members of a group that has lost all of them. A denial ends many
// consumers, and a long throttle keeps some from sending heartbeats.
func (d *diagnosis) withFormerClients(readers []evidence.Member) []evidence.Member {
	if len(d.Members) > 0 {
		return readers
	}
	return slices.Concat(readers, formerClients(d.history))
}

// formerClients returns the clients that have caused the rebalances of a history, which may be nil.
func formerClients(history *evidence.History) (clients []evidence.Member) {
	for _, r := range valueOr(history, evidence.History{}).Rebalances {
		clients = append(clients, evidence.Member{Client: r.Client})
	}
	return clients
}

func denialReason(denial nodeDenial, member evidence.Member) Reason {
	kind, name, resource := "group", denial.Group, "group:"+argument(denial.Group, "GROUP")
	if denial.Topic != "" {
		kind, name, resource = "topic", denial.Topic, argument(denial.Topic, "TOPIC")
	}
	subject, user := who(member), "USER"
	if denial.Principal != "" {
		subject = show.Text(denial.Principal) + ", " + subject
		user = argument(strings.TrimPrefix(denial.Principal, "User:"), user)
	}
	return Reason{
		Kind: DeniedACL, Clients: []evidence.Member{member},
		Summary: fmt.Sprintf("The ACLs deny %s on %s %s to %s.",
			show.Text(strings.ToUpper(denial.Operation)), kind, show.Text(name), subject),
		Advice: fmt.Sprintf("A consumer needs READ on its group and its topics. See which ACL decides: "+
			"chronik-server acl explain %s read %s", user, resource),
	}
}

func describeDenial(denial nodeDenial) string {
	return fmt.Sprintf("denied on node %d, last %s ago", denial.node, roughly(denial.Age))
}

// whyMissing returns sentences on a client that the ACLs keep from creating a group, or "". A consumer that
// may not describe its topics never names its group, so the latest denial on any topic is offered as a hint.
func (c *cluster) whyMissing(name string) string {
	seen := newObservations()
	seen.allDenials = true
	c.observeActivity(seen, []*Group{{Name: name}})
	opening, denials := ". ", seen.denialsOfGroup(name)
	if len(denials) == 0 {
		opening = ". A consumer that is denied its topics does not join its group, and this may be one: "
		denials = slices.DeleteFunc(slices.Concat(slices.Collect(maps.Values(seen.topicDenials))...),
			func(denial nodeDenial) bool {
				return denial.Age >= maxDenialAge || slices.Contains(seen.adminIDs, denial.ID)
			})
	}
	if len(denials) == 0 {
		return ""
	}
	latest := slices.MinFunc(denials, func(a, b nodeDenial) int { return cmp.Compare(a.Age, b.Age) })
	reason := denialReason(latest, evidence.Member{Client: latest.Client})
	return opening + reason.Summary + " " + reason.Advice
}

// checkQuotas looks for readers that a quota holds back while records wait.
func (d *diagnosis) checkQuotas(waiting []*Position) {
	if len(waiting) == 0 && len(d.Positions) > 0 {
		return
	}
	readers := d.withFormerClients(d.readers)
	for _, throttle := range d.throttles {
		member, known := match(readers, throttle.Client)
		if throttle.Quota == quotas.ConnectionCreationRate.String() {
			known = d.stalled && slices.ContainsFunc(readers, func(reader evidence.Member) bool {
				member = reader
				return reader.Host == throttle.Host
			})
		}
		if !known || throttle.Age >= minPatience || throttle.Host == "" && !d.stalled {
			continue
		}
		fact := fmt.Sprintf("node %d has last delayed it by %s", throttle.node, show.Time(throttle.Delay))
		if throttle.Limit > 0 {
			fact += "; the limit on each node is " + strconv.FormatFloat(throttle.Limit, 'f', -1, 64)
		}
		d.hindered[member.ID] = true
		d.add(Reason{
			Kind: Quota, Clients: []evidence.Member{member},
			Summary: fmt.Sprintf("The quota %s throttles %s.", show.Text(throttle.Quota), who(member)),
			Advice:  "Raise the quota, or accept the pace. See whose it is: chronik-server quota list",
		}, nil, fact)
	}
}
