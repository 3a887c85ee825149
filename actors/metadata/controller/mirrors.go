package controller

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/protocol"
)

// MaxMirrors bounds the mirrors of a cluster. Each has connections on every node.
const MaxMirrors = 32

// errChangedMeanwhile refuses a change of a mirror or a copy whose Version is outdated.
var errChangedMeanwhile = refuse(protocol.InvalidUpdateVersion, "The mirror or topic has changed meanwhile.")

// SetMirror returns the request that stores a mirror in place of the one with its Version.
func SetMirror(mirror image.Mirror) AlterConfig {
	return AlterConfig{
		Broker: image.MirrorBroker, Changes: []Change{{Name: mirror.Name, Operation: Set, Value: mirror.String()}},
	}
}

// RemoveMirror returns the request that removes a mirror. It is refused while a topic follows the mirror.
func RemoveMirror(name string) AlterConfig {
	return AlterConfig{Broker: image.MirrorBroker, Changes: []Change{{Name: name, Operation: Delete}}}
}

// SetCopy returns the request that gives a topic a copy state in place of the one with its Version, together
// with other changes. The phase image.Writable removes the state.
func SetCopy(topic string, state image.Copy, more ...Change) AlterConfig {
	change := Change{Name: image.CopyConfig, Operation: Set, Value: state.String()}
	return AlterConfig{Topic: topic, Changes: append([]Change{change}, more...)}
}

// checkMirrors validates the changes of the mirrors, and gives the changed ones their version.
func checkMirrors(tail *image.Image, next map[string]string, changes []Change) error {
	if len(next) > MaxMirrors {
		return refuse(protocol.PolicyViolation, "There would be more than %d mirrors.", MaxMirrors)
	}
	for _, change := range changes {
		if change.Operation == Delete {
			for _, topic := range image.MirroredTopics(tail, change.Name) {
				if topic.Copy.Follows() {
					return errChangedMeanwhile
				}
			}
			continue
		}
		mirror, err := image.ParseMirror(change.Value)
		if err != nil || mirror.Name != change.Name {
			return refuse(protocol.InvalidRequest, "The mirror %s is malformed.", change.Name)
		}
		if before, _ := image.FindMirror(tail, mirror.Name); before.Version != mirror.Version {
			return errChangedMeanwhile
		}
		mirror.Version = tail.Version() + 1
		next[mirror.Name] = mirror.String()
	}
	return nil
}

// changeCopy puts the copy state into the configs that a topic is to have. Only a request that sets it by
// name changes it, so that a tool which replaces all configs opens no topic. before is nil for a new topic.
func changeCopy(tail *image.Image, before *image.Copy, next map[string]string, wanted *string) error {
	if delete(next, image.CopyConfig); wanted == nil {
		if before != nil {
			next[image.CopyConfig] = before.String()
		}
		return nil
	}
	state, err := image.ParseCopy(*wanted)
	switch {
	case err != nil:
		return err
	case state.Version != before.Value().Version:
		return errChangedMeanwhile
	case state.Phase == image.Writable:
		return nil
	}
	// A node that has lagged must not add a topic to a mirror that was failed over or removed.
	if state.Follows() && !before.Follows() {
		mirror, found := image.FindMirror(tail, state.Mirror)
		if !found || mirror.Ended || mirror.Cluster != state.Cluster {
			return errChangedMeanwhile
		}
	}
	if state.Version = tail.Version() + 1; state.Since == 0 {
		state.Since = state.Version
	}
	next[image.CopyConfig] = state.String()
	return nil
}

// checkNotReserved refuses a new topic whose records nobody would read, because a standby has taken over all
// topics of its kind. That ends with the seals, or when this cluster follows the standby in turn.
func checkNotReserved(tail *image.Image, r CreateTopic) error {
	isOfNode := systemtopics.Has(r.Name) && r.Name != image.SchemasTopic
	if tail.Format() < image.MirrorFormat || isOfNode || r.Configs[image.CopyConfig] != nil {
		return nil
	}
	var mirrors []image.Mirror
	for topic := range tail.Topics() {
		seal := topic.Copy
		if !seal.Is(image.Sealed) || !seal.Reserved.Match(r.Name) {
			continue
		}
		if mirrors == nil {
			mirrors = image.Mirrors(tail)
		}
		isReversed := func(m image.Mirror) bool { return m.Cluster == seal.Cluster && m.Version > seal.Version }
		if !slices.ContainsFunc(mirrors, func(m image.Mirror) bool { return m.Reverses && isReversed(m) }) {
			return refuse(protocol.PolicyViolation, "A standby cluster takes over topic %s and all others of its "+
				"mirror, so create topic %s there.", topic.Name, r.Name)
		}
	}
	return nil
}

// changesRetention reports whether the next configs of a topic keep other records than its current ones.
func changesRetention(current, next map[string]string) bool {
	return slices.ContainsFunc([]string{
		kafkaconfig.CleanupPolicy, kafkaconfig.RetentionMillis, kafkaconfig.RetentionBytes,
		kafkaconfig.RemoteStorage,
	}, func(name string) bool { return current[name] != next[name] })
}

// wantedCopy returns the value that changes set image.CopyConfig to, or nil.
func wantedCopy(changes []Change) *string {
	for _, change := range changes {
		if change.Name == image.CopyConfig && change.Operation == Set {
			return &change.Value
		}
	}
	return nil
}
