package shares

import (
	"strings"

	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// settingsOf extracts the share-partition settings from the configs of a share group.
func settingsOf(c kafkaconfig.Share) sharepartition.Settings {
	return sharepartition.Settings{
		Limits:    window.Limits{Records: c.Locks, Deliveries: c.Deliveries, HasDLQ: c.DeadLetters != ""},
		Lock:      c.Lock,
		Committed: c.Committed,
		NoRenewal: !c.Renewals,
		Start:     c.Start,
	}
}

// DLQSettingsOf extracts the dead-letter queue settings from the configs of a share group and of the broker.
func DLQSettingsOf(c kafkaconfig.Share, broker kafkaconfig.Layers) deadletter.Settings {
	return deadletter.Settings{
		Topic:  c.DeadLetters,
		Copy:   c.Copies,
		Prefix: broker.BrokerValue(kafkaconfig.DeadLettersPrefix),
		Create: strings.EqualFold(broker.BrokerValue(kafkaconfig.DeadLettersCreate), "true"),
	}
}
