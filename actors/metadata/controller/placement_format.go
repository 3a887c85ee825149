package controller

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// An upgraded cluster switches to image.PlacementFormat with the first command that needs it, and only when
// all brokers read it. Until then a broker can go back to its old version.

// requireFormat marks a command if it is the first one in image.PlacementFormat.
func requireFormat(tail *image.Image, command *metadatapb.Command) {
	if max(tail.Format(), command.GetFormat()) >= image.PlacementFormat {
		return
	}
	pinned := (*metadatapb.Assignment).GetPinned
	needed := command.GetAlterPlacement() != nil || command.GetReassignPartitions() != nil ||
		slices.ContainsFunc(command.GetCreateTopic().GetPartitions(), pinned) ||
		slices.ContainsFunc(command.GetCreatePartitions().GetPartitions(), pinned)
	if needed && tail.Reads(image.PlacementFormat) {
		command.Format = image.PlacementFormat
	}
}

// checkPlacementFormat rejects the intents that mean nothing unless they are stored.
func checkPlacementFormat(i *image.Image, request any) error {
	switch r := request.(type) {
	case CancelDrain:
		return requirePlacement(i, "Cancelling a removal")
	case SetMaintenance:
		return requirePlacement(i, "Maintenance")
	case SetAutomaticMoves:
		return requirePlacement(i, "Switching automatic moves")
	case AddReplicas:
		if len(r.Topics) > 0 {
			return requireReaders(i, image.PolicyFormat, "Adding replicas to single topics")
		}
	case Rebalance:
		if r.KeepManual {
			return requirePlacement(i, "Keeping manual assignments")
		}
	}
	return nil
}

func requirePlacement(i *image.Image, what string) error {
	return requireReaders(i, image.PlacementFormat, what)
}

func requireReaders(i *image.Image, format int32, what string) error {
	if i.Reads(format) {
		return nil
	}
	return refuse(protocol.UnsupportedVersion, "%s is possible as soon as all brokers of the cluster "+
		"have joined and run this version or a newer one.", what)
}

// Downgrade returns a request without the fields that the broker to which it is forwarded cannot decode. If
// the controller has an older version, the reconciler of the node that was asked forces the removal itself.
func Downgrade(request any, to *image.Broker) any {
	if drain, is := request.(Drain); is && to != nil && !to.Reads(image.PlacementFormat) {
		drain.ForceAfter = 0
		return drain
	}
	return request
}
