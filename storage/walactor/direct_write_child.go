package walactor

import (
	"slices"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
)

const nameDirectWrite = "place"

// write asks a child to run direct writes. The child replies with written and stops.
type write struct{ writers []DirectWriter }

// written answers write; after an error it is unknown what is durable.
type written struct {
	who kit.Address
	err error
}

// IsReply implements kit.Reply.
func (written) IsReply() {}

func directWriteSpec(log zerolog.Logger) kit.Spec {
	return kit.Spec{Log: &log, New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			m, asked := c.Message().(write)
			if !asked {
				return
			}
			stall := newStallWatch(log.With().Int("groups", len(m.writers)).Logger(),
				"disk is slow to sync large writes of some raft groups; other groups are not affected")
			var err error
			for some := range slices.Chunk(m.writers, maxUnsyncedFiles) {
				if err = writeAll(some, stall); err != nil {
					break
				}
			}
			stall.stop()
			c.Parent().Tell(written{c.Self(), err})
			c.Stop(c.Self())
		})
	}}
}

// maxUnsyncedFiles is how many files a child has begun and not synced, and so holds open.
const maxUnsyncedFiles = 16

// writeAll has DirectWriters write, up to the first that fails.
func writeAll(writers []DirectWriter, stall *stallWatch) error {
	for _, directWriter := range writers {
		if starter, is := directWriter.(WriteStarter); is && len(writers) > 1 {
			stall.begin()
			starter.Begin()
			stall.end()
		}
	}
	for i, directWriter := range writers {
		stall.begin()
		err := directWriter.Write()
		stall.end()
		if err != nil {
			for _, later := range writers[i+1:] {
				later.Abandon()
			}
			return err
		}
	}
	return nil
}
