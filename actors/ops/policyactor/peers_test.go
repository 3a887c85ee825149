package policyactor

import (
	"testing"

	"github.com/chronik-go/chronik/raftactor/link"
)

func TestOnlyOlderNodesAreNotAskedForSettingsAgain(t *testing.T) {
	for err, want := range map[error]bool{
		link.RemoteError{Text: "unknown service 17"}: true, link.RemoteError{Text: link.ErrBusy.Error()}: false,
		link.ErrTimeout: false,
	} {
		if got := lacksService(err); got != want {
			t.Errorf("%v: got %v", err, got)
		}
	}
}
