package broker

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/janitor"
)

// TestStopDrainsUnlessToldNotTo: an application that gives no time has not asked for a hard end.
func TestStopDrainsUnlessToldNotTo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for within, want := range map[time.Duration]bool{0: true, time.Minute: true, -1: false} {
			var checkpoint, late atomic.Bool
			node := embedded(t, memoryDisk(), memnet.New(), "here", func(o *Options) {
				o.Trace = func(_ kit.Address, message any) {
					switch message.(type) {
					case janitor.CheckpointsMade:
						checkpoint.Store(true)
					case shutdownExpired:
						late.Store(true)
					}
				}
			})
			stopped := askNode[Stopped](t, node, func(a kit.Address) any { return Stop{Within: within, ReplyTo: a} })
			if stopped.Err != nil || checkpoint.Load() != want || late.Load() {
				t.Errorf("within %v: got %v, a checkpoint %v, want %v, out of time %v", within, stopped.Err,
					checkpoint.Load(), want, late.Load())
			}
			if err := node.forceStop(bounded(t)); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestAStopFlushesNoPartitionThatHasTakenNothing: to do so took ten seconds with 10,000 partitions, and saved the
// next start nothing.
func TestAStopFlushesNoPartitionThatHasTakenNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var captured atomic.Int64
		node := embedded(t, memoryDisk(), memnet.New(), "here", func(o *Options) {
			o.Trace = func(_ kit.Address, message any) {
				if _, is := message.(janitor.Capture); is {
					captured.Add(1)
				}
			}
		})
		for i := range 10 {
			createTopic(t, node, fmt.Sprint("idle-", i))
		}
		stopNode(t, node)
		if got := captured.Load(); got != 0 {
			t.Errorf("got %d groups asked for a checkpoint, want none", got)
		}
	})
}

// TestANodeThatIsTakenOutWhileItStopsHasNotFailed: people stop a node as soon as the others say that it has left.
func TestANodeThatIsTakenOutWhileItStopsHasNotFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		stopped := askNode[Stopped](t, node, func(a kit.Address) any {
			node.Broker().Tell(Stop{ReplyTo: a})
			return metadata.Removed{Err: errors.New("taken out")}
		})
		if stopped.Err != nil {
			t.Errorf("got %v, want an orderly stop", stopped.Err)
		}
		if err := node.forceStop(bounded(t)); err != nil {
			t.Error(err)
		}
	})
}

// TestStopWaitsForRecordsOfThisProcess: they take a second here, of the bubble, after the log has them.
func TestStopWaitsForRecordsOfThisProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		written, stopped := make(chan struct{}, 1), make(chan struct{})
		node := embedded(t, memoryDisk(), memnet.New(), "here", func(o *Options) {
			o.Trace = func(who kit.Address, message any) {
				if _, is := message.(group.Proposed); is && strings.HasPrefix(who.Name(), "write-") {
					written <- struct{}{}
					time.Sleep(time.Second)
				}
			}
		})
		createTopic(t, node, "orders")
		go func() {
			<-written
			stopNode(t, node)
			close(stopped)
		}()
		if got := produceOne(t, node, "orders", "one"); got.Err != nil {
			t.Errorf("got %v, want the records that were under way at the stop", got.Err)
		}
		receive(t, stopped)
	})
}

// TestSecondStopWaitsForTheFirst, as when a signal handler and a deferred call both stop the node.
func TestSecondStopWaitsForTheFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var checkpoint atomic.Bool
		written := make(chan struct{}, 1)
		node := embedded(t, memoryDisk(), memnet.New(), "here", func(o *Options) {
			o.Trace = func(who kit.Address, message any) {
				switch message.(type) {
				case janitor.CheckpointsMade:
					checkpoint.Store(true)
				case group.Proposed:
					if strings.HasPrefix(who.Name(), "write-") {
						written <- struct{}{}
						time.Sleep(time.Second) // of the bubble: the drain has to wait for it
					}
				}
			}
		})
		createTopic(t, node, "orders")
		answered := make(chan error, 1)
		go func() { answered <- produceOne(t, node, "orders", "one").Err }()
		receive(t, written)
		both := make(chan error, 2)
		for range 2 {
			go func() { both <- node.Stop(t.Context()) }()
			time.Sleep(100 * time.Millisecond)
		}
		for _, c := range []chan error{answered, both, both} {
			if err := receive(t, c); err != nil {
				t.Error(err)
			}
		}
		if !checkpoint.Load() {
			t.Error("the second Stop has cut the first one before its checkpoint")
		}
	})
}

// TestStopAndStartEndWithTheirContext, though a part hangs.
func TestStopAndStartEndWithTheirContext(t *testing.T) {
	const given = 2 * time.Second
	hang := func(part string, when func(any) bool, release <-chan struct{}) func(*Options) {
		return func(o *Options) {
			o.Trace = func(who kit.Address, message any) {
				if who.Name() == part && when(message) {
					<-release
				}
			}
		}
	}
	endsInTime := func(t *testing.T, what string, call func(context.Context) error) {
		ctx, cancel := context.WithTimeout(t.Context(), given)
		defer cancel()
		begun := time.Now()
		err := call(ctx)
		if took := time.Since(begun); err == nil || took > given+2*forceStopTimeout {
			t.Errorf("%s with a context of %v took %v: %v", what, given, took, err)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		node := embedded(t, memoryDisk(), memnet.New(), "here",
			hang("metadata", func(m any) bool { return m == kit.Stopping{} }, release))
		endsInTime(t, "Stop", node.Stop)
		close(release)
		time.Sleep(time.Minute) // what hung ends
	})
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		options := optionsFor(memoryDisk(), memnet.New(), "here")
		hang("storage", func(m any) bool { return m == kit.Started{} }, release)(&options)
		endsInTime(t, "Start", func(ctx context.Context) error {
			_, err := Start(ctx, options)
			return err
		})
		close(release)
		time.Sleep(time.Minute)
	})
}
