package operation

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// Probe asks a node to test each permission that a mirror needs at its source. The response is Findings.
type Probe struct {
	Mirror image.Mirror `json:"mirror"`
}

// Findings is what a node has found out about a source.
type Findings struct {
	Refusals []string `json:"refusals,omitempty"`
	Notes    []string `json:"notes,omitempty"`
}

// probing is the test of a source from this node.
type probing struct {
	*Actor
	Findings
	mirror image.Mirror

	survey   *site.Survey // nil if the source cannot be reached
	selected []*site.Topic
	acls     []rules.ACL
	hasACLs  bool                  // The source has an authorizer, and has listed its ACLs.
	logins   *image.ExportedLogins // nil unless the source has given them out
	copied   map[string][]string   // see image.ExportedLogins
}

func (p *probing) refuse(format string, values ...any) {
	p.Refusals = append(p.Refusals, fmt.Sprintf(format, values...))
}

func (p *probing) note(format string, values ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, values...))
}

// run never fails: all that goes wrong is a refusal.
func (p *probing) run(c *kit.Context, done steps.Done) {
	p.source = site.Open(c, p.options.Connector, p.mirror)
	p.surveyAnySeed(c, len(p.mirror.Seeds), func(c *kit.Context, err error) {
		if err != nil {
			p.refuse("the source cannot be used: %v", site.Explain(err))
			done(c, nil)
			return
		}
		p.choose()
		steps.InOrder(
			p.source.DescribeConfigs(p.selected), p.findHidden, p.tryReading, p.tryACLs, p.tryUsers, p.tryGroups,
			p.tryCuts, p.trySealing,
		)(c, func(c *kit.Context, err error) {
			if err != nil {
				p.refuse("the source stopped answering: %v", err)
			}
			done(c, nil)
		})
	})
}

// surveyAnySeed tries the seeds in turn, since each failure makes the connections take the next one.
func (p *probing) surveyAnySeed(c *kit.Context, attempts int, done steps.Done) {
	p.source.Survey(c, nil, false, func(c *kit.Context, survey *site.Survey, err error) {
		switch {
		case err != nil && attempts > 1:
			p.surveyAnySeed(c, attempts-1, done)
		case err != nil:
			done(c, err)
		case survey.ClusterID == "":
			done(c, errors.New("it has no cluster id"))
		case survey.ClusterID == p.local.Image().ClusterID():
			done(c, errors.New("it is this cluster itself"))
		default:
			p.survey = survey
			done(c, nil)
		}
	})
}

func (p *probing) choose() {
	selection := api.SelectionOf(&p.mirror)
	for name, topic := range kit.InOrder(p.survey.Topics) {
		if selection.Selects(name) && topic.Err == nil && len(topic.Leaders) > 0 {
			p.selected = append(p.selected, topic)
		} else if selection.Selects(name) {
			p.refuse("the source does not describe topic %s: %v", name, topic.Err)
		}
	}
	for _, pattern := range p.mirror.Topics {
		switch matches := func(t *site.Topic) bool { return rules.Matches(t.Name, pattern) }; {
		case !rules.IsWildcard(pattern) && p.survey.Topics[pattern] == nil:
			p.refuse("the source has no topic %q, or hides it from the mirror's user", pattern)
		case rules.IsWildcard(pattern) && !slices.ContainsFunc(p.selected, matches):
			p.note("No topic of the source matches %q so far.", pattern)
		}
	}
	if selection.Selects(image.SchemasTopic) && p.survey.Topics[image.SchemasTopic] == nil {
		p.note("The source shows no topic %s, so no schemas are copied. A hosted registry has no such topic: its "+
			"clients have to keep using it.", image.SchemasTopic)
	}
}

func (p *probing) findHidden(c *kit.Context, done steps.Done) {
	p.source.FindHidden(c, p.mirror.Topics, func(c *kit.Context, hidden []string, err error) {
		if len(hidden) > 0 {
			p.refuse("%s", syncer.HiddenTopics(hidden))
		}
		done(c, err)
	})
}

// tryReading fetches from every leader, at an offset that no log has, so that no record is sent.
func (p *probing) tryReading(c *kit.Context, done steps.Done) {
	led, denied := site.ByLeader(p.selected), map[string]bool{}
	delete(led, "")
	leaders, sameTopic := slices.Sorted(maps.Keys(led)), func(a, b site.Place) bool { return a.Topic == b.Topic }
	steps.Each(leaders, site.Parallel, func(c *kit.Context, leader string, done steps.Done) {
		request := kmsg.NewPtrFetchRequest()
		for _, place := range slices.CompactFunc(led[leader], sameTopic) {
			requests.AddFetched(request, requests.Topic{Name: place.Topic}, place.Partition, 1<<62, 0)
		}
		call := site.FetchVersions(kafkaclient.Call{Address: leader, Request: request}, false)
		site.Send(c, p.source, call, func(c *kit.Context, response *kmsg.FetchResponse, err error) {
			if err != nil {
				p.refuse("a broker of the source cannot be used: %v", site.Explain(err))
				response = new(kmsg.FetchResponse)
			}
			for _, topic := range response.Topics {
				for _, fetched := range topic.Partitions {
					if protocol.Code(fetched.ErrorCode) == protocol.TopicAuthorizationFailed {
						denied[topic.Topic] = true
					}
				}
			}
			done(c, nil)
		})
	})(c, func(c *kit.Context, err error) {
		if len(denied) > 0 {
			p.refuse("the mirror's user lacks Read on %s", api.Few(slices.Sorted(maps.Keys(denied))))
		}
		undescribed := rules.Filter(p.selected, func(t *site.Topic) bool { return t.ConfigsErr != nil })
		if len(undescribed) > 0 {
			p.refuse("the source does not tell the configs of %s, which takes DescribeConfigs: %v",
				api.Few(namesOf(undescribed)), undescribed[0].ConfigsErr)
		}
		done(c, err)
	})
}

func namesOf(topics []*site.Topic) (names []string) {
	for _, topic := range topics {
		names = append(names, topic.Name)
	}
	return names
}

func (p *probing) tryACLs(c *kit.Context, done steps.Done) {
	if !api.Copies(&p.mirror, api.ACLs) {
		done(c, nil)
		return
	}
	p.source.ACLs(c, func(c *kit.Context, there []rules.ACL, err error) {
		switch p.acls, p.hasACLs = there, err == nil; {
		case protocol.CodeOf(err) == protocol.SecurityDisabled && p.local.Access().Enforced:
			p.note("The source has no authorizer, so its clients need ACLs here that nobody copies.")
		case protocol.CodeOf(err) == protocol.SecurityDisabled:
		case err != nil:
			p.refuse("the source does not list its ACLs, which takes Describe on the cluster; or give --without "+
				"acls: %v", err)
		case !p.local.Access().Enforced:
			p.refuse("%s", syncer.Unguarded)
		}
		done(c, nil)
	})
}

func (p *probing) tryUsers(c *kit.Context, done steps.Done) {
	// The response also tells a former source which of its ACLs and offsets were deleted since the switch.
	copiesUsers := api.Copies(&p.mirror, api.Users)
	if !copiesUsers && !p.mirror.Reverses {
		done(c, nil)
		return
	}
	p.source.Users(c, func(c *kit.Context, there site.Users, err error) {
		if there.Logins != nil {
			p.copied = there.Logins.Copied
		}
		if !copiesUsers {
			done(c, nil)
			return
		}
		missing := syncer.WithoutLogin(p.local, p.acls, there.Names)
		switch p.logins = there.Logins; {
		case err != nil:
			p.refuse("the source does not give out its users: %v", syncer.ExplainUsers(err))
		case there.Logins != nil && len(there.Logins.Users) > 0:
			p.note("The users of the source can log in here too, with their roles and quotas.")
		case there.Logins == nil && len(missing) > 0:
			p.note("%s", syncer.LoginNote(missing))
		}
		done(c, nil)
	})
}

// tryGroups asks for a group that does not exist, since a source leaves out the groups that it hides. It
// asks for the offsets topic by name for the same reason.
func (p *probing) tryGroups(c *kit.Context, done steps.Done) {
	if !api.Copies(&p.mirror, api.Groups) {
		done(c, nil)
		return
	}
	trial := &site.Group{Name: "chronik-mirror-trial"}
	p.source.Find(c, trial, func(c *kit.Context, _ error) { // The group has the error.
		if protocol.CodeOf(trial.Err) == protocol.GroupAuthorizationFailed {
			p.refuse("the source may hide groups from the mirror's user; allow it Describe on all groups, or " +
				"give --without groups")
		}
		names := []string{image.OffsetsTopic}
		p.source.Survey(c, names, false, func(c *kit.Context, survey *site.Survey, err error) {
			if err == nil && survey.Coordinators.Hidden {
				p.note("Warning: %s.", rules.HiddenOffsetsTopic)
			}
			done(c, nil)
		})
	})
}

// tryCuts asks only for the compaction of a topic that is in no cut, so that the source holds no commit.
func (p *probing) tryCuts(c *kit.Context, done steps.Done) {
	if !api.Copies(&p.mirror, api.Cuts) {
		done(c, nil)
		return
	}
	trial := cuts.Request{Topics: []string{image.SchemasTopic}, Compaction: true}
	p.source.Cut(c, trial, func(c *kit.Context, _ *cuts.Cut, err error) {
		if p.mirror.Cuts && (errors.Is(err, site.ErrCutDenied) || errors.Is(err, site.ErrNoCuts)) {
			p.refuse("--cuts would get no cut: %v", err)
		} else if err != nil {
			p.note("%s", syncer.NoCutNote(err))
		}
		done(c, nil)
	})
}

func (p *probing) trySealing(c *kit.Context, done steps.Done) {
	syncer.TrySealing(c, p.source, p.selected, func(c *kit.Context, note string) {
		if note != "" {
			p.note("%s", note)
		}
		done(c, nil)
	})
}
