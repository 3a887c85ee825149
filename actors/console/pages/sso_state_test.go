package pages

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAStateEndsWithItsTimeAndItsProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		states, pending := newStateCipher(), pendingSignOn{ReturnTo: "/", Expires: time.Now().Add(signOnTime).Unix()}
		state := states.seal(pending, "staff", "cookie")
		if got, err := states.open(state, "staff", "cookie"); err != nil || got != pending {
			t.Errorf("got %+v, %v", got, err)
		}
		if _, err := newStateCipher().open(state, "staff", "cookie"); err == nil {
			t.Error("another process accepts the state")
		}
		time.Sleep(signOnTime + time.Second)
		if _, err := states.open(state, "staff", "cookie"); err == nil {
			t.Error("an expired state is accepted")
		}
	})
}
