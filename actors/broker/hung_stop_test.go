package broker

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
)

func TestAHungNodeStopsAndKeepsItsDataDirectoryLocked(t *testing.T) {
	for _, name := range []string{"broker", "wal", "applier"} {
		synctest.Test(t, func(t *testing.T) {
			d, release := memoryDisk(), make(chan struct{})
			hung := embedded(t, d, memnet.New(), "here", func(o *Options) {
				o.Trace = func(who kit.Address, message any) {
					_, isStop := message.(Stop)
					if _, isStopping := message.(kit.Stopping); who.Name() == name && (isStop || isStopping) {
						<-release
					}
				}
			})
			if err := hung.Live(); err != nil {
				t.Error(err)
			}
			ctx, cancel := context.WithCancel(t.Context()) // Stop gets no deadline.
			defer cancel()
			defer time.AfterFunc(patience, cancel).Stop()
			if err := hung.Stop(ctx); !errors.Is(err, errHangs) {
				t.Errorf("%s hangs: got %v from Stop, want %v", name, err, errHangs)
			}
			time.Sleep(time.Minute) // All other actors stop.
			if second, err := Start(bounded(t), optionsFor(d, memnet.New(), "here")); err == nil {
				t.Errorf("%s hangs, and a second node has opened the data directory", name)
				stopNode(t, second)
			}
			close(release)
			time.Sleep(time.Minute)
			stopNode(t, embedded(t, d, memnet.New(), "here", nil))
		})
	}
}
