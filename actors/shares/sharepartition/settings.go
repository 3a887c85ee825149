package sharepartition

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/shares/window"
)

// Settings are the configs of one share group. They may change at any time.
type Settings struct {
	window.Limits
	Lock      time.Duration // how long a worker may keep a record (share.record.lock.duration.ms)
	Committed bool          // records of open and aborted transactions are not for it (share.isolation.level)
	Fixed     bool          // nobody can renew a lock (share.renew.acknowledge.enable)
	// Start is where a new group begins (share.auto.offset.reset).
	Start kafkaconfig.Start
}
