package controller

import (
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// raiseFormat marks the first command that needs a newer format than the metadata has, and refuses it while a
// broker cannot read that format. So a cluster can go back to the previous release until it uses something
// that this release would get wrong, and the release refuses the metadata afterwards.
func raiseFormat(tail *image.Image, command *metadatapb.Command) error {
	format := max(command.GetFormat(), neededFormat(tail, command))
	switch {
	case format <= tail.Format():
	case tail.Reads(format):
		command.Format = format
	default:
		return refuse(protocol.UnsupportedVersion, "This change is possible as soon as all brokers of the cluster "+
			"have joined and run this version or a newer one.")
	}
	return nil
}

// neededFormat returns the format that a program has to read in order to act on a command, or 0.
func neededFormat(tail *image.Image, command *metadatapb.Command) int32 {
	switch {
	case len(command.GetAlterConfig().GetSet()) > 0 && configures(command, image.TenantBroker):
		return image.TenantFormat
	case kafkaconfig.IsQueue(command.GetAlterConfig().GetSet()),
		kafkaconfig.IsQueue(command.GetCreateTopic().GetConfigs()):
		return image.QueueFormat
	case skipsOffsets(command):
		return image.SalvageFormat
	case copies(command):
		return image.MirrorFormat
	case protects(tail, command):
		return image.PolicyFormat
	case places(command):
		return image.PlacementFormat
	}
	return 0
}

// skipsOffsets reports whether a command recovers a salvaged partition or skips offsets, or prepares a
// truncation by freezing a topic or beginning its drill.
func skipsOffsets(command *metadatapb.Command) bool {
	var state *image.Copy
	if value, isSet := command.GetAlterConfig().GetSet()[image.CopyConfig]; isSet {
		state, _ = image.ParseCopy(value) // changeCopy has checked it.
	}
	return state.IsFrozen() || state.InDrill() || reassigns(command, func(s *metadatapb.Succession) bool {
		return s.GetSalvaged() || s.GetSkips()
	})
}

// copies reports whether a command changes the mirrors, or a topic that producers must not write to.
func copies(command *metadatapb.Command) bool {
	alter := command.GetAlterConfig()
	return alter.GetSet()[image.CopyConfig]+command.GetCreateTopic().GetConfigs()[image.CopyConfig] != "" ||
		configures(command, image.MirrorBroker)
}

// configures reports whether a command changes the configs of a broker.
func configures(command *metadatapb.Command, broker int32) bool {
	alter := command.GetAlterConfig()
	return alter.GetResource() == metadatapb.Resource_RESOURCE_BROKER &&
		alter.GetName() == strconv.Itoa(int(broker))
}

// protects reports whether a program that ignored a command would delete records, let clients in, lower
// leader epochs or use a replica that was given up.
func protects(tail *image.Image, command *metadatapb.Command) bool {
	set, created := command.GetAlterConfig().GetSet(), command.GetCreateTopic()
	return set[image.PolicyBinding]+tail.Policy()[image.PolicyBinding] != "" || created.GetBaseTerm() > 0 ||
		kafkaconfig.IsProtected(set) || kafkaconfig.IsProtected(created.GetConfigs()) ||
		reassigns(command, func(s *metadatapb.Succession) bool { return s.GetGivenUp() != 0 })
}

// places reports whether a command has the state of a node, or an assignment with an epoch or a pin.
func places(command *metadatapb.Command) bool {
	pinned := (*metadatapb.Assignment).GetPinned
	return command.GetAlterPlacement() != nil || command.GetReassignPartitions() != nil ||
		slices.ContainsFunc(command.GetCreateTopic().GetPartitions(), pinned) ||
		slices.ContainsFunc(command.GetCreatePartitions().GetPartitions(), pinned)
}

func reassigns(command *metadatapb.Command, matches func(*metadatapb.Succession) bool) bool {
	return slices.ContainsFunc(command.GetReassignPartitions().GetPartitions(),
		func(r *metadatapb.Reassignment) bool { return matches(r.GetSuccession()) })
}
