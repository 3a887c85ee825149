package broker

import (
	"fmt"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
)

// publishEvents runs the host's subscribers for each event, until the queue is closed.
func publishEvents(host *kit.HostSystem, log *zerolog.Logger, queue <-chan MemberEvent) {
	publish := func(event MemberEvent) {
		defer func() {
			if reason := recover(); reason != nil {
				log.Error().Str("reason", fmt.Sprint(reason)).Msg("a subscriber of the event stream has panicked")
			}
		}()
		host.EventStream.Publish(event)
	}
	for event := range queue {
		publish(event)
	}
}
