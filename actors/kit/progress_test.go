package kit_test

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestATurnHangsOnlyWhileItDoesNotAdvance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer // The watchdog writes it, and the test reads it while all goroutines wait.
		system := kit.NewSystem(kit.SystemConfig{Logger: zerolog.New(&log), HangAfter: hangAfter})
		defer system.Shutdown()
		steps := make(chan struct{})
		defer close(steps)
		worker := spec(func(c *kit.Context) {
			if c.Message() == "work" {
				for range steps {
					c.Advance()
				}
			}
		})
		worker.Hang.Then = kit.Report
		system.Spawn("worker", worker).Tell("work")
		expect := func(after time.Duration, hung bool) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			if turns := system.LongTurns(); len(turns) != 1 || turns[0].Hung != hung {
				t.Fatalf("got %+v, want one turn with Hung %v", turns, hung)
			}
		}
		for range 30 {
			expect(hangAfter*9/10, false)
			steps <- struct{}{}
		}
		expect(hangAfter*11/10, true)
		if got := log.String(); strings.Count(got, "actor hangs") != 1 || !strings.Contains(got, "progress_test.go") {
			t.Errorf("got the log %s, want one hang with the stack of the turn", got)
		}
		steps <- struct{}{}
		expect(time.Second, false)
	})
}

func TestTheProgressOfAnotherActorHidesNoHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := kit.NewSystem(kit.SystemConfig{HangAfter: hangAfter})
		defer system.Shutdown()
		for name, pause := range map[string]time.Duration{"slow": time.Second, "hung": time.Minute} {
			worker := spec(func(c *kit.Context) {
				for end := c.Now().Add(time.Minute); c.Message() == "work" && c.Now().Before(end); c.Advance() {
					time.Sleep(pause)
				}
			})
			worker.Hang.Then = kit.Replace
			system.Spawn(name, worker).Tell("work")
		}
		time.Sleep(2 * time.Minute)
		if failures := system.TakeFailures(); len(failures) != 1 || failures[0].Path != "hung" || !failures[0].Hung {
			t.Errorf("got %+v, want only the hang of the actor that stood still", failures)
		}
	})
}
