package controller

import (
	"slices"

	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// checkPolicyRevision accepts a policy only if it was derived from the stored one. Package policy decides
// what it contains.
func checkPolicyRevision(tail *image.Image, next map[string]string) error {
	last, _ := strconv.ParseInt(tail.Policy()[image.PolicyRevision], 10, 64) // Without a policy it is 0.
	if next[image.PolicyRevision] != strconv.FormatInt(last+1, 10) {
		return refuse(protocol.InvalidUpdateVersion, "The settings of the cluster have changed meanwhile.")
	}
	return nil
}

// checkKeepsPolicy refuses a new broker that would apply its own file in place of the stored policy. A member
// may go back to its older version until requirePolicyFormat applies, and the status reports that.
func checkKeepsPolicy(tail *image.Image, r RegisterBroker) error {
	keeps := (&image.Broker{Features: r.Features}).Reads(image.PolicyFormat)
	if keeps || tail.Policy() == nil || tail.Broker(r.ID) != nil {
		return nil
	}
	return refuse(protocol.InvalidRegistration, "Broker %d runs an older version, which would ignore the "+
		"settings of this cluster: upgrade it.", r.ID)
}

// requirePolicyFormat marks the first command after which an older version would delete records, let
// clients in or lower leader epochs. That version refuses to start on the metadata, also on a node without
// peers.
func requirePolicyFormat(tail *image.Image, command *metadatapb.Command) {
	set := command.GetAlterConfig().GetSet()
	needed := set[image.PolicyBinding]+tail.Policy()[image.PolicyBinding] != "" ||
		command.GetCreateTopic().GetBaseTerm() > 0 ||
		slices.ContainsFunc(command.GetReassignPartitions().GetPartitions(), givesUp) ||
		kafkaconfig.IsProtected(set) || kafkaconfig.IsProtected(command.GetCreateTopic().GetConfigs())
	if needed && tail.Format() < image.PolicyFormat && tail.Reads(image.PolicyFormat) {
		command.Format = image.PolicyFormat
	}
}
