package broker

import (
	"math"

	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition/mover"
)

// moveSettings returns a function that reads the dynamic configs about the disks of this node.
func (r *resources) moveSettings() func() mover.Settings {
	node, current := r.options.Config.NodeID, r.current
	return func() mover.Settings {
		configs := kafka.LayersOf(current.Image(), node, nil, nil)
		settings := mover.Settings{
			Cordoned: kafka.SplitLogDirs(configs.BrokerValue(kafka.CordonedLogDirs)),
			Drained:  kafka.SplitLogDirs(configs.BrokerValue(kafka.DrainedLogDirs)),
		}
		if rate := configs.BrokerInt(kafka.LogDirMoveRate); rate < math.MaxInt64 {
			settings.Rate = max(rate, 1)
		}
		return settings
	}
}
