package downgrade

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// formatCauses says what raises the metadata to each format that a command can demand.
var formatCauses = map[int32]string{
	image.PlacementFormat: "a cluster created by 0.3.0 or later, a move or assignment of replicas, " +
		"maintenance or automatic-moves",
	image.PolicyFormat: "deletion protection, a restored topic, add-replicas, a disk that was given up, " +
		"or listeners or other settings stricter than a node's file",
	image.MirrorFormat: "a mirror, a promotion or an import",
	image.SalvageFormat: "a partition or the metadata that has continued after a loss, a drill, or a " +
		"truncation at a fork",
}

// metadataRule is something in the metadata that rules out releases, but does not raise image.Image.Format.
type metadataRule struct {
	needs   Release
	reason  string
	inImage func(*image.Image) bool
	// inCommand is set if older releases cannot decode the command. To undo the change does not help then,
	// because they would replay it.
	inCommand func(*metadatapb.Command) bool
}

var metadataRules = []metadataRule{
	{"0.4.0", "a user with roles has been deleted", hasOrphanedMembers, orphansMembers},
	{"0.3.0", "roles, or delegation tokens with groups, have been used", hasGroups, altersGroups},
	{"0.3.0", "a topic has schema validation, which can be turned off", anyTopic(validatesSchemas), nil},
	{"0.2.0", "users, quotas, delegation tokens or client metrics have been used", hasClientData, altersClients},
	{"0.2.0", "a partition has had a witness or an unclean recovery", anyTopic(hasWitness), altersQuorum},
	{"0.2.0", "a topic uses tiered storage", anyTopic(isTiered), nil},
	{"0.2.0", "feature levels have been raised", hasRaisedFeatures, nil},
}

// nodeRule is something in the data directory of one node that rules out releases.
type nodeRule struct {
	needs   Release
	reason  string // It follows the name of the node.
	applies func(Node) bool
}

var nodeRules = []nodeRule{
	{"0.4.0", "has had a replica on a further disk or shard", func(n Node) bool { return n.Directory >= 2 }},
	{"0.4.0", "has a mirrored or sealed partition", func(n Node) bool { return n.Checkpoint >= 2 }},
	{"0.3.0", "has yet to verify tiered records in the bucket", func(n Node) bool { return n.Evicting }},
	{"0.2.0", "has a partition with share groups or a copy", func(n Node) bool { return n.Checkpoint >= 1 }},
}

func hasOrphanedMembers(i *image.Image) bool {
	for member := range i.ACLs().Members() {
		if i.ACLs().IsOrphaned(member) {
			return true
		}
	}
	return false
}

func orphansMembers(c *metadatapb.Command) bool {
	return c.GetAlterCredential().GetOrphanMembers() || len(c.GetAlterMembers().GetAddOrphaned()) > 0
}

func hasGroups(i *image.Image) bool {
	for token := range i.Tokens().All() {
		if len(token.Groups) > 0 {
			return true
		}
	}
	return i.ACLs().MemberCount() > 0
}

func altersGroups(c *metadatapb.Command) bool {
	return c.GetAlterMembers() != nil || len(c.GetAlterTokens().GetSet().GetGroups()) > 0
}

func hasClientData(i *image.Image) bool {
	return len(i.Secret())+i.Users().Len()+i.Quotas().Len()+i.Tokens().Len()+i.ClientMetrics().Len() > 0
}

func altersClients(c *metadatapb.Command) bool {
	return c.GetAlterCredential() != nil || c.GetAlterQuota() != nil || c.GetAlterTokens() != nil ||
		c.GetAlterConfig().GetClientMetrics() != ""
}

func anyTopic(has func(*image.Topic) bool) func(*image.Image) bool {
	return func(i *image.Image) bool {
		for topic := range i.Topics() {
			if has(topic) {
				return true
			}
		}
		return false
	}
}

func validatesSchemas(t *image.Topic) bool {
	return kafkaconfig.SchemaValidationOf(t.Configs).Enabled()
}

func isTiered(t *image.Topic) bool { return kafkaconfig.IsTiered(t.Configs) }

func hasWitness(t *image.Topic) bool {
	return slices.ContainsFunc(t.Partitions, func(p image.Partition) bool { return len(p.Witnesses()) > 0 })
}

func altersQuorum(c *metadatapb.Command) bool {
	witnessed := func(a *metadatapb.Assignment) bool { return a.Witness != nil }
	recovered := func(r *metadatapb.Reassignment) bool { return r.GetSuccession() != nil }
	return c.GetSeatWitnesses() != nil ||
		slices.ContainsFunc(c.GetCreateTopic().GetPartitions(), witnessed) ||
		slices.ContainsFunc(c.GetCreatePartitions().GetPartitions(), witnessed) ||
		slices.ContainsFunc(c.GetReassignPartitions().GetPartitions(), recovered)
}

// firstLevels are the highest feature levels of release 0.1.0.
var firstLevels = map[string]int32{
	features.MetadataVersion: 30, features.TransactionVersion: 2, features.GroupVersion: 1,
}

func hasRaisedFeatures(i *image.Image) bool {
	for name, level := range i.Features() {
		if level > firstLevels[name] {
			return true
		}
	}
	return false
}
