package syncer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/protocol"
)

// topicOutcome is what the comparison of a topic's configs has found.
type topicOutcome struct {
	problem string
	leftOut []string // as "key=value"
}

// syncTopics compares the topics. What goes wrong with a single one is a problem of that topic.
func (r *round) syncTopics(c *kit.Context, done steps.Done) {
	added := r.findAdded()
	described := slices.Concat(added, r.sourcesOf(r.dueForConfigs()))
	each := func(topics []*site.Topic, do func(*kit.Context, *site.Topic, steps.Done)) steps.Step {
		return steps.Each(topics, site.Parallel, func(c *kit.Context, source *site.Topic, done steps.Done) {
			do(c, source, func(c *kit.Context, err error) {
				if code := protocol.CodeOf(err); code == protocol.NotController || code == protocol.RequestTimedOut ||
					code == protocol.InvalidUpdateVersion || errors.Is(err, steps.ErrTimeout) {
					done(c, fmt.Errorf("topic %s: %w", source.Name, err)) // The next round will do.
					return
				}
				if err != nil {
					r.topics[source.Name] = err.Error()
				}
				done(c, nil)
			})
		})
	}
	for _, topic := range r.following {
		if err := r.survey.Topics[topic.Name].CheckOriginalOf(topic.Copy); err != nil {
			r.topics[topic.Name] = err.Error()
		}
	}
	steps.InOrder(
		r.source.DescribeConfigs(described), each(added, r.add), each(r.sourcesOf(r.following), r.follow),
		steps.Now(r.noteConfigs), r.unseal, r.findHidden,
	)(c, done)
}

// findAdded returns the selected topics of the source that no topic here follows or has followed.
func (r *round) findAdded() (added []*site.Topic) {
	selection, current := api.SelectionOf(&r.mirror), r.local.Image()
	for name, source := range kit.InOrder(r.survey.Topics) {
		topic := current.Topic(name)
		isKnown := topic != nil && topic.Copy != nil && topic.Copy.Mirror == r.mirror.Name
		if !r.mirror.Ended && !isKnown && source.Err == nil && len(source.Leaders) > 0 && selection.Selects(name) {
			added = append(added, source)
		}
	}
	return added
}

// dueForConfigs returns the topics that are being promoted, and some of the others in turn.
func (r *round) dueForConfigs() []*image.Topic {
	at, _ := slices.BinarySearchFunc(r.following, r.describedUpTo, func(t *image.Topic, name string) int {
		return cmp.Or(cmp.Compare(t.Name, name), -1)
	})
	due := slices.Concat(r.following[at:], r.following[:at])
	if due = due[:min(len(due), site.PerRequest)]; len(due) > 0 {
		r.describedUpTo = due[len(due)-1].Name
	}
	return append(slices.DeleteFunc(due, func(t *image.Topic) bool { return t.Copy.Is(image.Promoting) }),
		r.promoting...)
}

// CheckSource returns why a topic of the source whose configs were asked for cannot be copied to a cluster.
func CheckSource(source *site.Topic, cluster string) error {
	switch {
	case source.ConfigsErr != nil:
		return fmt.Errorf("the source does not tell its configs: %w", source.ConfigsErr)
	case source.Copy.InDrill() && source.Copy.Cluster == cluster:
		return errDrilled
	case source.Copy.Follows() && source.Copy.Cluster == cluster:
		return ErrFollowsThisCluster
	case source.Copy.Is(image.Importing) || source.Configs.Effective[kafkaconfig.RestorePending] != "":
		return errors.New("an import or a restore is still loading it at the source")
	}
	return nil
}

// ErrFollowsThisCluster refuses to mirror a topic in both directions.
var ErrFollowsThisCluster = errors.New("the source's topic is itself a mirror of this cluster; promote it " +
	"there first, or leave it out with --except")

// errDrilled is ErrFollowsThisCluster for a topic in a drill.
var errDrilled = fmt.Errorf("it is in a drill there, which mirror discard ends: %w", ErrFollowsThisCluster)

// ErrNoCopy refuses a topic of this cluster that has the name of one in the source.
var ErrNoCopy = errors.New("this cluster has another topic of that name; delete it, leave it out with " +
	"--except, or repeat mirror add, which adopts it if it is a copy")

// add creates the copy of a topic, or takes over a topic that has never had a record. A consumer that asks
// for a topic may have created that.
func (r *round) add(c *kit.Context, source *site.Topic, done steps.Done) {
	current := r.local.Image()
	topic, err := current.Topic(source.Name), CheckSource(source, current.ClusterID())
	switch {
	case errors.Is(err, ErrFollowsThisCluster):
		done(c, nil) // Each of two clusters may be the standby for the other's topics.
	case err != nil:
		done(c, err)
	case r.parts[api.ACLs].Problem != "":
		done(c, errors.New("it is not copied until the ACLs can be"))
	case r.parts[api.Users].Problem != "" && r.local.Access().Enforced && r.local.Access().Unruled:
		done(c, errors.New("it is not copied until users and tenants can be, since access.open_unruled is on"))
	case topic == nil:
		r.create(c, source, done)
	case topic.Copy != nil || len(topic.Partitions) > len(source.Leaders):
		done(c, ErrNoCopy)
	default:
		places, ends := site.PlacesOf(topic), site.Offsets{}
		steps.InOrder(r.local.Measure(places, ends), func(c *kit.Context, done steps.Done) {
			for _, place := range places {
				if end := ends.Of(place); end.Err != nil || end.At > 0 {
					done(c, cmp.Or(end.Err, ErrNoCopy))
					return
				}
			}
			r.created = true
			Adopt(r.local, &r.mirror, source, topic, nil, 0)(c, done)
		})(c, done)
	}
}

func following(mirror *image.Mirror, source *site.Topic) image.Copy {
	return image.Copy{
		Phase: image.Following, Mirror: mirror.Name, Cluster: mirror.Cluster, Source: source.IDText(),
	}
}

func (r *round) create(c *kit.Context, source *site.Topic, done steps.Done) {
	current := r.local.Image()
	replicas, _ := kafkaconfig.ReplicationFactor(r.local.Layers(current, nil), source.Name)
	replicas = cmp.Or(int(r.mirror.Replicas), min(replicas, max(current.Size(), 1)))
	state := following(&r.mirror, source)
	configs, _, err := wantedConfigs(r.local, source, nil, replicas)
	if err != nil {
		done(c, err)
		return
	}
	state.Configs, r.created = configs, true
	request := controller.CreateTopic{
		Name: source.Name, Partitions: int32(len(source.Leaders)), ReplicationFactor: int16(replicas),
		Configs: map[string]*string{
			image.CopyConfig:   new(state.String()),
			kafkaconfig.CopyOf: new(kafkaconfig.Original{Epoch: source.Epoch, ID: source.ID}.String()),
		},
	}
	if r.mirror.Replicas == 0 && source.Name != image.SchemasTopic {
		request.ReplicationFactor = controller.FromDefault // The topic then grows with the cluster.
	}
	for key, value := range configs {
		request.Configs[key] = &value
	}
	steps.InOrder(forgetRegistry(r.local, source), r.local.Submit(request))(c, done)
}

// forgetRegistry returns the step after which the schema registry takes a new topic for its first one. The
// copy has all schemas that the source has, also if an earlier topic here had others.
func forgetRegistry(local site.Local, source *site.Topic) steps.Step {
	if source.Name != image.SchemasTopic {
		return steps.InOrder()
	}
	return local.Submit(controller.AlterConfig{AllBrokers: true, Changes: []controller.Change{
		{Name: kafkaconfig.RegistryTopicID, Operation: controller.Delete},
	}})
}

// Adopt returns the step that makes a topic of this cluster follow one of the source, whose configs are
// known. A partition that does not end where ends says fails. currentAt is for image.Copy.CurrentAt.
func Adopt(local site.Local, mirror *image.Mirror, source *site.Topic, topic *image.Topic,
	ends []protocol.Offset,
	currentAt int64,
) steps.Step {
	return steps.InOrder(forgetRegistry(local, source), func(c *kit.Context, done steps.Done) {
		state := following(mirror, source)
		state.Version, state.Ends, state.CurrentAt = topic.Copy.Value().Version, ends, currentAt
		state.BaseTerm = local.Image().BaseTermAbove(max(source.Epoch, topic.FirstTerm()))
		// The configs of a former source or of an import are the source's to change.
		adopted := *topic
		adopted.Copy = &image.Copy{Configs: sharedConfigs(topic)}
		request, _, err := reconfigure(local, mirror, source, &adopted, state)
		if err != nil {
			done(c, err)
			return
		}
		local.Submit(request)(c, done)
	})
}

// follow gives a topic the partitions, the configs and the base term that its source needs.
func (r *round) follow(c *kit.Context, source *site.Topic, done steps.Done) {
	topic := r.local.Image().Topic(source.Name)
	if topic == nil || !topic.Copy.Follows() {
		done(c, nil)
		return
	}
	var changes []steps.Step
	state := topic.Copy.Value()
	if len(source.Leaders) > len(topic.Partitions) {
		changes = append(changes, r.local.Submit(controller.CreatePartitions{
			Topic: topic.Name, Count: int32(len(source.Leaders)), Mirrored: true,
		}))
	}
	if !topic.ClearsEpoch(source.Epoch) {
		state.BaseTerm, state.Since, state.Retry = r.local.Image().BaseTermAbove(source.Epoch), 0, false
	}
	request := controller.SetCopy(topic.Name, state)
	if source.ConfigsErr != nil {
		r.configNotes[topic.Name] = topicOutcome{problem: CheckSource(source, "").Error()}
	} else if source.Configs != nil {
		reconfigured, leftOut, err := reconfigure(r.local, &r.mirror, source, topic, state)
		if r.configNotes[topic.Name] = (topicOutcome{leftOut: leftOut}); err != nil {
			r.configNotes[topic.Name] = topicOutcome{problem: err.Error()}
		} else {
			request = reconfigured
		}
	}
	if len(request.Changes) > 1 || request.Changes[0].Value != topic.Configs[image.CopyConfig] {
		changes = append(changes, steps.Catch(r.local.Submit(request), func(err error) error {
			if protocol.CodeOf(err) == protocol.PolicyViolation { // It lasts until the configs are compared again.
				r.configNotes[topic.Name] = topicOutcome{problem: err.Error()}
			}
			return err
		}))
	}
	steps.InOrder(changes...)(c, done)
}

// noteConfigs adds what is known about the configs of all topics, whichever round has compared them.
func (r *round) noteConfigs(*kit.Context) error {
	kept, leftOut := map[string]topicOutcome{}, map[string][]string{}
	for _, topic := range r.following {
		outcome := r.configNotes[topic.Name]
		if outcome.problem != "" && r.topics[topic.Name] == "" {
			r.topics[topic.Name] = outcome.problem
		}
		for _, config := range outcome.leftOut {
			leftOut[config] = append(leftOut[config], topic.Name)
		}
		if outcome.problem != "" || outcome.leftOut != nil {
			kept[topic.Name] = outcome
		}
	}
	r.configNotes = kept
	for _, config := range slices.Sorted(maps.Keys(leftOut)) {
		r.notes = append(r.notes, LeftOutNote(config, leftOut[config]))
	}
	return nil
}

func (r *round) findHidden(c *kit.Context, done steps.Done) {
	r.source.FindHidden(c, r.mirror.Topics, func(c *kit.Context, hidden []string, err error) {
		if len(hidden) > 0 && !r.mirror.Ended {
			r.problems = append(r.problems, HiddenTopics(hidden))
		}
		done(c, err)
	})
}

// HiddenTopics is the problem of patterns that match topics which the mirror cannot see.
func HiddenTopics(patterns []string) string {
	return fmt.Sprintf("the source may hide topics that match %s from the mirror's user; allow it Describe on "+
		"them, or name the topics", api.Few(patterns))
}
