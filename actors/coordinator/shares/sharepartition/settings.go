package sharepartition

import (
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// Settings are the configs of one share group. They may change at any time.
type Settings struct {
	window.Limits
	Lock      time.Duration // duration of an acquisition lock (share.record.lock.duration.ms)
	Committed bool          // only committed records are delivered (share.isolation.level)
	NoRenewal bool          // locks cannot be renewed (share.renew.acknowledge.enable is false)
	// Start is where a new group begins (share.auto.offset.reset).
	Start kafkaconfig.Start
}
