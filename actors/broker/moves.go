package broker

import (
	"cmp"
	"math"

	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition/mover"
)

// moveSettings returns a function that reads the dynamic configs and the settings about the disks of this
// node.
func (r *resources) moveSettings() func() mover.Settings {
	node, current := r.options.Config.NodeID, r.current
	return func() mover.Settings {
		configs := kafka.LayersOf(current.Image(), node, nil, nil)
		settings := mover.Settings{
			Cordoned: kafka.SplitLogDirs(configs.BrokerValue(kafka.CordonedLogDirs)),
			Drained:  kafka.SplitLogDirs(configs.BrokerValue(kafka.DrainedLogDirs)),

			Automatic:   cmp.Or(r.configuredMoves(), current.Image().AutomaticMoves()) == image.MovesOn,
			DiskPercent: int(r.policy.Config().Reconciler.DiskPercent),
		}
		if rate := configs.BrokerInt(kafka.LogDirMoveRate); rate < math.MaxInt64 {
			settings.Rate = max(rate, 1)
		}
		return settings
	}
}

// configuredMoves returns the setting reconciler.automatic_moves, which overrides the switch in the image.
func (r *resources) configuredMoves() image.AutomaticMoves {
	if on, set := r.policy.Config().Reconciler.Automatic(); on {
		return image.MovesOn
	} else if set {
		return image.MovesOff
	}
	return image.MovesUndecided
}
