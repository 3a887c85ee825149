package shares

import (
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/shares/deadletter"
	"github.com/chronik-go/chronik/actors/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/shares/window"
)

// settingsOf returns what the configs of a share group say about handing out records.
func settingsOf(c kafkaconfig.Share) sharepartition.Settings {
	return sharepartition.Settings{
		Limits:    window.Limits{Records: c.Locks, Deliveries: c.Deliveries, Letters: c.DeadLetters != ""},
		Lock:      c.Lock,
		Committed: c.Committed,
		Fixed:     !c.Renewals,
		Start:     c.Start,
	}
}

// LettersOf returns what they say about dead letters, and what the broker does.
func LettersOf(c kafkaconfig.Share, broker kafkaconfig.Layers) deadletter.Settings {
	return deadletter.Settings{
		Topic:  c.DeadLetters,
		Copy:   c.Copies,
		Prefix: broker.BrokerValue(kafkaconfig.DeadLettersPrefix),
		Create: strings.EqualFold(broker.BrokerValue(kafkaconfig.DeadLettersCreate), "true"),
	}
}
