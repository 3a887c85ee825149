package walactor_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// In each case the disk takes three seconds of virtual time for the first call of some work.
func TestStalledDiskIsReportedWhileItStalls(t *testing.T) {
	for name, begin := range map[string]func(system *kit.System, log, replyTo kit.Address){
		"append": func(_ *kit.System, log, replyTo kit.Address) {
			log.Tell(walactor.Append{Update: entries(2, 1, 10), ReplyTo: replyTo})
		},
		"proof of the last write": func(*kit.System, kit.Address, kit.Address) {},
		"load": func(_ *kit.System, log, replyTo kit.Address) {
			log.Tell(walactor.Load{Group: 1, ReplyTo: replyTo})
		},
		"release": func(_ *kit.System, log, replyTo kit.Address) {
			log.Tell(walactor.Release{Seal: true, ReplyTo: replyTo})
		},
		"stop": func(system *kit.System, log, _ kit.Address) { system.Stop(log) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkStall(t, begin) })
		})
	}
}

func checkStall(t *testing.T, begin func(system *kit.System, log, replyTo kit.Address)) {
	var stalls atomic.Bool
	fs := vfs.NewFaulty(vfs.NewMem(), func(vfs.Op) error {
		if stalls.Swap(false) {
			<-time.After(3 * time.Second)
		}
		return nil
	})
	w, err := wal.Open(fs, dir, wal.Options{FileBytes: 16 << 10})
	if err != nil {
		t.Fatal(err)
	}
	var lines lockedBuffer
	system := kit.NewSystem(kit.SystemConfig{})
	defer synctest.Wait()
	defer system.Shutdown()
	probe := kittest.NewProbe(system, "probe")
	log := system.Spawn("wal", walactor.Spec(walactor.Config{WAL: w, Log: zerolog.New(&lines)}))
	log.Tell(walactor.Append{Update: entries(1, 1, 10), ReplyTo: probe.Address})
	kittest.Expect[walactor.Appended](t, probe, time.Minute)
	synctest.Wait()
	before := lines.count()

	stalls.Store(true)
	begin(system, log, probe.Address)
	for want, pause := range []time.Duration{900 * time.Millisecond, time.Second, 2 * time.Second} {
		<-time.After(pause)
		synctest.Wait()
		if got := lines.count() - before; got != want {
			t.Errorf("got %d lines after pause %d, want %d", got, want+1, want)
		}
	}
	if err := system.StopAndWait(t.Context(), log); err != nil {
		t.Error(err)
	}
}
