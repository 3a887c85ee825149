package pages

import (
	"fmt"
	"runtime/debug"

	"github.com/rs/zerolog"
)

// logPanic is deferred by each goroutine that the console starts. net/http recovers only on the goroutine of
// a request, and a panic on any other would end the program that embeds the node.
func logPanic(log *zerolog.Logger) {
	if reason := recover(); reason != nil {
		log.Error().Str("reason", fmt.Sprint(reason)).Bytes("stack", debug.Stack()).
			Msg("goroutine of the console panicked")
	}
}
