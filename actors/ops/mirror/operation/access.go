package operation

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
)

// begins reports whether the mirror is to copy a part that it has not copied so far.
func (a *addition) begins(part string) bool {
	return api.Copies(&a.plan.Mirror, part) && !(a.plan.Replaces && api.Copies(&a.before, part))
}

// followsAgain reports whether the mirror takes the place of one that has ended, with the same source and all
// of its topics, as after a drill. No application has moved then, so what that one has copied stays a copy.
func (a *addition) followsAgain() bool {
	current, planned := a.local.Image(), map[string]bool{}
	for _, topic := range a.plan.Topics {
		planned[topic.Name] = true
	}
	ended, found := image.FindMirror(current, a.plan.Mirror.Name)
	hasMoved := func(topic *image.Topic) bool { return !planned[topic.Name] }
	return found && ended.Cluster == a.plan.Mirror.Cluster && !a.request.Reverses &&
		!slices.ContainsFunc(image.MirroredTopics(current, ended.Name), hasMoved)
}

// checkOneWay refuses to copy ACLs or users from a cluster that follows this one. Each side would take what
// is deleted there for missing, and copy it back from the other.
func (a *addition) checkOneWay(c *kit.Context, done steps.Done) {
	current := a.local.Image()
	copiesACLs := a.begins(api.ACLs) && a.probe.hasACLs
	copiesUsers := a.begins(api.Users) && a.probe.logins != nil &&
		len(a.probe.logins.Users)+current.Users().Len() > 0
	if !copiesACLs && !copiesUsers {
		done(c, nil)
		return
	}
	var shared []*site.Topic
	for name, source := range kit.InOrder(a.probe.survey.Topics) {
		if topic := current.Topic(name); topic != nil && !topic.Copy.Follows() {
			shared = append(shared, source)
		}
	}
	undescribed := rules.Filter(shared, func(t *site.Topic) bool { return t.Configs == nil })
	a.source.DescribeCopies(undescribed)(c, func(c *kit.Context, err error) {
		followsThis := func(t *site.Topic) bool { return t.Copy.Follows() && t.Copy.Cluster == current.ClusterID() }
		if at := slices.IndexFunc(shared, followsThis); at >= 0 {
			a.refuse("the source follows this cluster with topic %s, and ACLs and users can be copied in only one "+
				"direction; give --without acls,users", shared[at].Name)
		}
		done(c, err)
	})
}

// planReturn finds what a former source has, and the other cluster lacks.
func (a *addition) planReturn(*kit.Context) error {
	if !a.request.Reverses || len(a.plan.Refusals) > 0 {
		return nil
	}
	selection, own := api.SelectionOf(&a.plan.Mirror), map[string]bool{}
	for topic := range a.local.Image().Topics() {
		isOrdinary := !topic.Internal() && topic.Name != image.ImportTopic && !topic.Copy.Follows()
		if isOrdinary && selection.Selects(topic.Name) && a.probe.survey.Topics[topic.Name] == nil {
			own[topic.Name] = true
		}
	}
	a.plan.Notes = api.AppendNote(a.plan.Notes, "The source lacks these topics, which stay writable here: ",
		slices.Sorted(maps.Keys(own)))
	revocations := syncer.NewRevocations(a.local, &a.plan.Mirror, a.probe.copied)
	if a.begins(api.Users) && a.probe.logins != nil {
		revocations.AddLogins(a.probe.logins.Logins)
	}
	if a.begins(api.ACLs) && a.probe.hasACLs {
		revocations.AddACLs(a.probe.acls)
	}
	if a.begins(api.Groups) {
		revocations.AddGroupConfigs()
	}
	a.plan.Notes, a.revoke = append(a.plan.Notes, revocations.Notes()...), revocations.Save
	return nil
}
