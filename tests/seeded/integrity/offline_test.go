package integrity

import (
	"fmt"

	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
)

func (c *cluster) salvageOptions(n *node) salvage.Options {
	return offline.SalvageOptions(c.t.Context(), n.FS, &n.Config)
}

// verify runs "storage verify" on a stopped node. It returns the offsets that are named as damaged, and the
// first finding as an error.
func (c *cluster) verify(n *node) (named ranges, err error) {
	c.t.Helper()
	report, err := salvage.Verify(c.t.Context(), c.salvageOptions(n))
	if err != nil {
		c.t.Fatalf("verify fails: %.500v", err)
	}
	for _, f := range report.Findings {
		named = append(named, offsetRange{f.Topic, int64(f.FirstOffset), int64(f.LastOffset)})
	}
	if len(named) > 0 {
		first := report.Findings[0]
		err = fmt.Errorf("%s damage in %s %v: %s", first.Effect, first.File, named[0], first.Reason)
	}
	return named, err
}

func (c *cluster) salvage(n *node) {
	c.t.Helper()
	if _, err := salvage.Salvage(c.t.Context(), c.salvageOptions(n)); err != nil {
		c.t.Fatalf("salvage fails: %.500v", err)
	}
}

func (c *cluster) expectClean(n *node) {
	c.t.Helper()
	if _, err := c.verify(n); err != nil {
		c.t.Fatalf("node %d was healthy, but verify finds %.500v", n.id, err)
	}
}
