package topics

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// isNewImport reports whether a value of image.CopyConfig creates a topic for an import. Any other value
// comes from a tool that copies all configs of a topic, and is left out.
func isNewImport(value *string) bool {
	return value != nil && *value == image.Copy{Phase: image.Importing}.String()
}

// restrictCopy limits what a client may do with image.CopyConfig. With ClusterAction on the cluster it may
// begin an import, seal a topic, and end both. The topics that follow a mirror belong to that mirror.
func (a *alteration) restrictCopy(env *request.Env, client request.Client) error {
	at := slices.IndexFunc(a.changes, func(c controller.Change) bool { return c.Name == image.CopyConfig })
	topic := env.Image().Topic(a.name)
	if at < 0 || a.kind != kmsg.ConfigResourceTypeTopic {
		return nil
	}
	if topic == nil {
		return protocol.Errorf(protocol.UnknownTopicOrPartition, "The topic '%s' does not exist.", a.name)
	}
	change, now := a.changes[at], topic.Copy.Value()
	if change.Operation == controller.Set && change.Value == topic.Configs[image.CopyConfig] {
		a.changes = slices.Delete(a.changes, at, at+1) // A tool writes back what it has read.
		return nil
	}
	if code := env.Refusal(client, acl.ClusterAction, acl.Cluster); code != protocol.None {
		return protocol.Errorf(code, "Changing %s takes ClusterAction on the cluster.", image.CopyConfig)
	}
	if topic.Copy.InDrill() {
		return protocol.Errorf(protocol.PolicyViolation, "Topic %s is in a drill; run mirror discard.", a.name)
	}
	if topic.Copy.Follows() {
		return protocol.Errorf(protocol.PolicyViolation, "Topic %s follows the mirror %s; promote it first.",
			a.name, now.Mirror)
	}
	wanted := &image.Copy{Version: now.Version}
	if change.Operation != controller.Delete {
		var err error
		if wanted, err = image.ParseCopy(change.Value); err != nil {
			return err
		}
	}
	if wanted.Is(image.Importing) && !topic.Copy.Is(image.Sealed) {
		wanted.Version = now.Version
	}
	switch {
	case !wanted.Is(image.Writable, image.Importing, image.Sealed) || topic.Internal():
		return protocol.Errorf(protocol.InvalidConfig, "Only imports and mirrors can set %s.", image.CopyConfig)
	case wanted.Is(image.Sealed) && topic.Copy.Is(image.Importing):
		return protocol.Errorf(protocol.PolicyViolation, "An import is loading topic %s.", a.name)
	case wanted.Version != now.Version: // The controller compares it again, so the checks above hold there.
		return protocol.Errorf(protocol.InvalidUpdateVersion, "The topic is sealed, or has changed meanwhile.")
	}
	a.changes[at] = controller.SetCopy(a.name, image.Copy{
		Phase: wanted.Phase, Version: now.Version, Cluster: wanted.Cluster, Attempt: wanted.Attempt,
		Redirects: wanted.Redirects, Reserved: wanted.Reserved,
	}).Changes[0]
	return nil
}
