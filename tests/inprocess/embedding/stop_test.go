package embedding

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// resources is a file system and a clock that count their open files and pending timers.
type resources struct {
	vfs.FS
	kit.RealClock
	files, timers atomic.Int64
}

type countedFile struct {
	vfs.File
	release func()
}

func (f *countedFile) Close() error {
	f.release()
	return f.File.Close()
}

type countedTimer struct {
	kit.Timer
	release func()
}

func (t *countedTimer) Stop() bool {
	t.release()
	return t.Timer.Stop()
}

func countUntilReleased(count *atomic.Int64) (release func()) {
	count.Add(1)
	return sync.OnceFunc(func() { count.Add(-1) })
}

func (r *resources) count(file vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &countedFile{file, countUntilReleased(&r.files)}, nil
}

func (r *resources) Open(name string) (vfs.File, error)   { return r.count(r.FS.Open(name)) }
func (r *resources) Create(name string) (vfs.File, error) { return r.count(r.FS.Create(name)) }
func (r *resources) Lock(name string) (vfs.File, error)   { return r.count(r.FS.Lock(name)) }
func (r *resources) OpenReadWrite(name string) (vfs.File, error) {
	return r.count(r.FS.OpenReadWrite(name))
}

func (r *resources) AfterFunc(d time.Duration, call func()) kit.Timer {
	release := countUntilReleased(&r.timers)
	return &countedTimer{time.AfterFunc(d, func() { release(); call() }), release}
}

// productGoroutines returns the stacks of the other goroutines of the bubble that run code of this module.
func productGoroutines() []string {
	synctest.Wait()
	dump := make([]byte, 1<<20)
	return slices.DeleteFunc(strings.Split(string(dump[:runtime.Stack(dump, true)]), "\n\n"), func(stack string) bool {
		return !strings.Contains(stack, "synctest bubble") || strings.Contains(stack, "testing.tRunner") ||
			!strings.Contains(stack, "chronik-go/chronik")
	})
}

func TestNothingIsLeftAfterTheHostStopsGroupAndNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		used := &resources{FS: vfs.NewMem()}
		programs := startCluster(t, 3, broker.WithFileSystem(used), broker.WithClock(used),
			configure(func(c *config.Config) { c.DataDir = fmt.Sprint("data-", c.NodeID) }))
		remote, wire := connectRemote(programs[0], broker.RemoteOptions{})
		programs = slices.Insert(programs, 0, remote)
		var groups []*actor.PID
		for i, p := range programs {
			var got collector
			name := fmt.Sprint("orders-", i)
			p.sendNumbers(name, 0, 50)
			groups = append(groups, p.group(broker.GroupOptions{Name: name, Topics: []string{name}, ExactlyOnce: i%2 == 0}, got.handle))
			got.expectNumbers(t, 0, 50)
		}
		count := func() []int64 {
			return []int64{int64(len(productGoroutines())), used.files.Load(), used.timers.Load(), wire.open.Load()}
		}
		if slices.Min(count()) == 0 {
			t.Fatalf("counted %v goroutines, files, timers and connections of running nodes", count())
		}
		for i, p := range programs {
			must(t, p.system.Root.StopFuture(groups[i]).Wait())
		}
		for _, p := range programs {
			must(t, p.system.Root.StopFuture(p.kafka).Wait())
		}
		time.Sleep(time.Millisecond) // for a write of countedConn
		if slices.Max(count()) > 0 {
			t.Errorf("%v goroutines, files, timers and connections are left: %s", count(), productGoroutines())
		}
		for _, p := range programs {
			for _, shard := range p.system.ProcessRegistry.LocalPIDs.LocalPIDs {
				for _, id := range shard.Keys() {
					if strings.HasPrefix(id, "$") {
						t.Errorf("actor %s is left", id)
					}
				}
			}
		}
	})
}

func TestStopThatIsCutShortReportsItsRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, cutShort := range []func(*program){
			func(p *program) { p.system.Root.Stop(p.kafka) },
			func(p *program) { p.system.Root.Send(p.kafka, broker.Stop{Within: -1}) },
		} {
			node := spawnNode(t, memnet.New(), 1, 3, vfs.NewMem()) // it has no quorum
			remote, _ := connectRemote(node, broker.RemoteOptions{})
			for _, p := range []*program{node, remote} {
				p.system.Root.Send(p.kafka, broker.Send{Topic: "orders"})
				time.AfterFunc(time.Second, func() { cutShort(p) })
				expectError(t, ask[broker.Stopped](p, p.kafka, broker.Stop{Within: time.Minute}).Err, "cut short")
			}
		}
	})
}

// An actor that panics when its own child ends does so again while it is being stopped.
func TestChildThatPanicsWhileItStopsIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.sendNumbers("orders", 0, 10)
		var got collector
		var failed atomic.Bool
		options := billing
		options.Child = func(broker.Partition) *actor.Props {
			return actor.PropsFromFunc(func(c actor.Context) {
				switch m := c.Message().(type) {
				case *actor.Started:
					c.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
				case *actor.Terminated, *actor.Stopping, *actor.Stopped:
					panic("while stopping")
				case broker.Batch:
					if !failed.Swap(true) {
						panic("before Done")
					}
					got.handle(c, m)
				}
			})
		}
		p.system.Root.Spawn(broker.Group(p.kafka, options))
		got.expectNumbers(t, 0, 10)
	})
}
