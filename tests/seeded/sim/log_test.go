package sim

import (
	"bytes"
	"io"

	"github.com/rs/zerolog"
)

// alarming are texts of log lines that say that an invariant is broken.
var alarming = [][]byte{[]byte("BUG: "), []byte("runtime error")}

// groupOffline is said of a replica that is given up, which only a fault of a disk or an actor can cause.
var groupOffline = []byte("raft group is offline")

// damaged is said of batches that a node cannot read. It fetches them from a replica, which would hide from the
// clients that a bug has lost them.
var damaged = []byte("records are damaged on the disk")

// notTaken is said, again and again, by a node that the cluster does not take in yet.
var notTaken = []byte(`"broker could not register with the cluster; retrying"`)

// logWatcher reads what a node logs as warnings and errors.
type logWatcher struct {
	process *process
	also    io.Writer
}

// Write implements io.Writer, a line at a time.
func (e logWatcher) Write(line []byte) (int, error) {
	w := e.process.node.world
	if e.also != nil {
		_, _ = e.also.Write(line) // it is for people
	}
	if e.process.dead {
		return len(line), nil
	}
	for _, text := range alarming {
		if bytes.Contains(line, text) {
			w.violate("node %d: %s", e.process.node.id, line)
		}
	}
	if bytes.Contains(line, groupOffline) && !e.process.node.disk.faulted && !e.process.injector.hasStruck() {
		w.violate("node %d: %s", e.process.node.id, line)
	}
	if n := e.process.node; bytes.Contains(line, damaged) && !n.everTouched && !n.disk.gone && !n.disk.further.fails {
		w.violate("node %d: %s", n.id, line)
	}
	if bytes.Contains(line, []byte("replica has moved to another shard")) {
		if w.exposure[movesBetweenDisks]++; w.options.sized {
			w.countShardMove(e.process.node, line)
		}
	}
	if bytes.Contains(line, []byte(`"disk has failed;`)) {
		w.exposure[disksFailed]++
	}
	if bytes.Contains(line, []byte("cannot write to a dead-letter topic")) {
		w.droppedDeadLetters = true
	}
	if w.options.people && bytes.Contains(line, quorumLost) {
		w.nemesis.onQuorumLost(line)
	}
	if bytes.Contains(line, notTaken) { // a warning: lines that only a story has must change nothing
		e.process.onRegistrationDelayed(line)
	}
	if w.salvages != nil {
		w.salvages.noteAdvice(e.process.node, line)
	} else {
		e.process.onDamageWithoutCopy(line)
	}
	return len(line), nil
}

// logger listens to errors, and lets people read all if they want to.
func (l *process) logger() zerolog.Logger {
	w := l.node.world
	if w.options.log == nil && w.options.shards > 0 { // Moves between disks are counted by their lines.
		return zerolog.New(logWatcher{process: l}).Level(zerolog.InfoLevel)
	}
	if w.options.log == nil {
		return zerolog.New(logWatcher{process: l}).Level(zerolog.WarnLevel)
	}
	at := zerolog.HookFunc(func(e *zerolog.Event, _ zerolog.Level, _ string) {
		e.Stringer("at", w.scheduler.now.Sub(epoch))
		if w.site != nil {
			e.Str("site", w.site.name)
		}
	})
	return zerolog.New(logWatcher{l, w.options.log}).Level(zerolog.InfoLevel).With().Int32("node", l.node.id).Logger().Hook(at)
}
