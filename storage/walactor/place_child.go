package walactor

import (
	"slices"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
)

const namePlace = "place"

// write asks a child to have Placers write. It is answered with placed, and that is all the child ever does.
type write struct{ placers []Placer }

// placed answers write; after an error it is unknown what is durable.
type placed struct {
	who kit.Address
	err error
}

// IsReply implements kit.Reply.
func (placed) IsReply() {}

func placeSpec(log zerolog.Logger) kit.Spec {
	return kit.Spec{Log: &log, New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			m, asked := c.Message().(write)
			if !asked {
				return
			}
			stall := newStallWatch(log.With().Int("groups", len(m.placers)).Logger(),
				"disk is slow to sync large writes of some raft groups; other groups are not affected")
			var err error
			for some := range slices.Chunk(m.placers, sideBySide) {
				if err = writeAll(some, stall); err != nil {
					break
				}
			}
			stall.stop()
			c.Parent().Tell(placed{c.Self(), err})
			c.Stop(c.Self())
		})
	}}
}

// sideBySide is how many files a child has begun and not synced, and so holds open.
const sideBySide = 16

// writeAll has placers write, up to the first that fails.
func writeAll(placers []Placer, stall *stallWatch) error {
	for _, placer := range placers {
		if beginner, is := placer.(Beginner); is && len(placers) > 1 {
			stall.begin()
			beginner.Begin()
			stall.end()
		}
	}
	for i, placer := range placers {
		stall.begin()
		err := placer.Write()
		stall.end()
		if err != nil {
			for _, later := range placers[i+1:] {
				later.Abandon()
			}
			return err
		}
	}
	return nil
}
