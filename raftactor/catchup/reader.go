package catchup

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/chronik-go/chronik/actors/kit"
)

// stream controls the I/O goroutine that reads chunks from the network and sends them to the actor. Credits
// limit the chunks that the state machine has not restored yet to window.
type stream struct {
	cancel  context.CancelFunc
	credits chan struct{}
}

func startReading(config Config, have []byte, actor feed) *stream {
	ctx, cancel := context.WithCancel(context.Background())
	s := &stream{cancel: cancel, credits: make(chan struct{}, window)}
	go s.run(ctx, config, have, actor)
	return s
}

// More implements applier.Stream.
func (s *stream) More() { s.credits <- struct{}{} }

// Close implements applier.Stream.
func (s *stream) Close() { s.cancel() }

func (s *stream) run(ctx context.Context, config Config, have []byte, actor feed) {
	defer func() {
		if reason := recover(); reason != nil {
			actor.ended(fmt.Errorf("snapshot reader panicked: %v", reason))
		}
	}()
	actor.ended(s.read(ctx, config, have, actor))
}

// read returns nil at the end of the state.
func (s *stream) read(ctx context.Context, config Config, have []byte, actor feed) error {
	source, err := config.Open(ctx, config.From, config.Group, have)
	if err != nil {
		return err
	}
	defer source.Close()
	for {
		select {
		case <-s.credits:
		case <-ctx.Done():
			return ctx.Err()
		}
		chunk, err := source.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		actor.arrived(chunk)
	}
}

// feed passes the chunks and the end of a stream to the actor.
type feed struct{ actor kit.Address }

func (f feed) arrived(chunk []byte) { f.actor.Tell(arrived{chunk}) }

func (f feed) ended(err error) { f.actor.Tell(ended{err}) }
