package pages

import (
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

func TestTheProblemOfAnOlderNodeIsShown(t *testing.T) {
	rows := []nodeRow{{}, {Status: &admin.Status{Problems: []string{"expired"}}}}
	if got := alarmsOf(&admin.Status{}, rows); len(got) != 1 || got[0].Text != "expired" {
		t.Errorf("got %v, want the problem of the other node", got)
	}
}
