package syncer

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/protocol"
)

const (
	groupConfigsPause = 10 * time.Second
	// deniedPause keeps a mirror that lacks a permission from filling the audit log of its source.
	deniedPause = time.Minute
)

// syncGroupConfigs is the step that copies the configs of groups, now and then and during a promotion. What
// goes wrong is only a note, since a mirror needs no permission for them to follow or to be promoted.
func (g *groupSync) syncGroupConfigs(c *kit.Context, done steps.Done) {
	finish := func(c *kit.Context) {
		if g.groupConfigsNote != "" {
			g.notes = append(g.notes, g.groupConfigsNote)
		}
		done(c, nil)
	}
	wait := g.groupConfigsDue.Sub(c.Now())
	isUrgent := len(g.promoting) > 0 && len(g.measured) == 0 && wait <= groupConfigsPause
	if g.mirror.Ended || wait > 0 && wait <= deniedPause && !isUrgent {
		finish(c)
		return
	}
	there := map[string]map[string]string{}
	g.groupConfigsDue, g.groupConfigsNote = c.Now().Add(groupConfigsPause), ""
	steps.InOrder(g.source.GroupConfigs(there), func(c *kit.Context, done steps.Done) {
		g.applyGroupConfigs(there)(c, done)
	})(c, func(c *kit.Context, err error) {
		switch code := protocol.CodeOf(err); {
		case err == nil, code == protocol.UnsupportedVersion:
		case code == protocol.ClusterAuthorizationFailed, code == protocol.GroupAuthorizationFailed:
			g.groupConfigsDue = c.Now().Add(deniedPause)
			g.groupConfigsNote = "The configs of groups are not copied, since the mirror's user lacks " +
				"DescribeConfigs on the source cluster or on its groups."
		default:
			g.groupConfigsNote = fmt.Sprintf("Some configs of groups are not copied: %v.", err)
		}
		finish(c)
	})
}

// applyGroupConfigs returns the step that changes the configs which are unset here or were copied. A former
// source takes all others too. Groups that have moved here with a topic no longer follow.
func (g *groupSync) applyGroupConfigs(there map[string]map[string]string) steps.Step {
	current, records, inUse := g.local.Image(), ownership{}, map[string]bool{}
	stored, moved := image.MirroredAccess(current), g.movedApplications(nil, g.here).groups
	groups := slices.AppendSeq(slices.Collect(maps.Keys(there)), current.ConfiguredGroups())
	var requests []controller.AlterConfig
	var own []string
	for _, group := range slices.Compact(slices.Sorted(slices.Values(groups))) {
		here := current.GroupConfigs(group)
		ask := func(change controller.Change) { // Each has its own request, so a refused value holds up no other.
			requests = append(requests, controller.AlterConfig{Group: group, Changes: []controller.Change{change}})
		}
		for key := range kit.InOrder(rules.Merged(here, there[group])) {
			name := recordName(g.mirror.Name, groupKind, []string{group, key})
			now, isSet := here[key]
			wanted, isWanted := there[group][key]
			isCopied := isSet && strings.Contains(stored[name], digest(now))
			isTakenOver := g.mirror.Reverses && stored[name] == ""
			switch inUse[name] = true; {
			case has(moved, group), !isWanted && !isCopied:
			case !isWanted:
				ask(controller.Change{Name: key, Operation: controller.Delete})
			case isSet && now == wanted:
				if isTakenOver {
					records[name] = digest(now)
				}
			case !isSet || isCopied || isTakenOver:
				records[name] = digest(now) + " " + digest(wanted)
				ask(controller.Change{Name: key, Operation: controller.Set, Value: wanted})
			default:
				own = append(own, group)
			}
		}
	}
	if len(own) > 0 {
		g.groupConfigsNote = "These groups keep configs that were set here: " + api.Few(slices.Compact(own)) + "."
	}
	records.forgetOthers(stored, g.mirror.Name+"/"+groupKind+"/", inUse)
	maps.DeleteFunc(records, func(name, value string) bool { return stored[name] == value })
	return steps.InOrder(records.save(g.local),
		steps.Each(requests, site.Parallel, func(c *kit.Context, request controller.AlterConfig, done steps.Done) {
			explain := func(err error) error { return fmt.Errorf("group %s: %w", request.Group, err) }
			steps.Catch(g.local.Submit(request), explain)(c, done)
		}))
}
