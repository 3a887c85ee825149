package kit_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestKeptResultIsTakenOnceWithoutItsMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := kit.NewSystem(kit.SystemConfig{Name: "tasks"})
		defer system.Shutdown()
		var tasks kit.BackgroundTasks
		taken := make(chan any, 2)
		actor := system.Spawn("a", spec(func(c *kit.Context) {
			switch c.Message() {
			case any(kit.Started{}):
				tasks.GoAndKeep(c, func(context.Context) error { return nil }, func(error) any { return 7 })
			case "tick":
				taken <- tasks.TakeResult()
			}
		}))
		synctest.Wait()
		actor.Tell("tick")
		actor.Tell("tick")
		if first, second := <-taken, <-taken; first != 7 || second != nil {
			t.Errorf("got %v and %v, want 7 and nil", first, second)
		}
	})
}
