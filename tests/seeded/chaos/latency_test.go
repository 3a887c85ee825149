package chaos

import (
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
)

// latency is how long things take in virtual time, in which computing takes none. Without it each request would be
// over in the instant in which it began, so that no kill would find one under way. And a client or an actor that
// retries at once until a timer has repaired something would keep the clock from reaching that timer.
type latency struct {
	network time.Duration // of a dial and of each read from a connection
	fsync   time.Duration // of the write-ahead log
	turns   time.Duration // of turnsPerPause turns of actors together
}

var usualLatency = latency{network: 250 * time.Microsecond, fsync: time.Millisecond, turns: time.Millisecond}

// turnsPerPause is how many turns share one pause, because a pause in each would keep actors from running concurrently.
const turnsPerPause = 250

// chargeTurn runs in the turns of all actors of a world.
func (w *world) chargeTurn() {
	if w.turns.Add(1)%turnsPerPause == 0 {
		time.Sleep(w.latency.turns)
	}
}

// delayed returns a network with the latency of the world.
func (w *world) delayed(network broker.Network) broker.Network {
	return testcluster.WithLatency(network, w.latency.network)
}

// delaySync delays each fsync of the write-ahead log.
func (w *world) delaySync(op vfs.Op) error {
	if testcluster.IsWALSync(op) {
		time.Sleep(w.latency.fsync)
	}
	return nil
}
