package records

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

func TestTheRegistryOfAnotherNodeIsFound(t *testing.T) {
	b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.TCP(), chroniktest.Topics(3, "orders"), chroniktest.Configure(func(c *config.Config) {
		if c.NodeID == 3 {
			c.Registry.Bind = "127.0.0.1:0"
		}
	}))
	var warnings strings.Builder
	world := session.World{Context: t.Context(), Environ: []string{"HOME=" + t.TempDir()}, Stdout: io.Discard, Stderr: &warnings}
	listSubjects := func() error {
		warnings.Reset()
		s := session.New(world, &session.Flags{Server: b.Addrs()[:1]})
		defer s.Close()
		registry, err := s.Registry()
		if err == nil {
			_, err = registry.Subjects(t.Context())
		}
		return err
	}
	// The discovery warns of a node that answers slowly, and is then repeated.
	err := listSubjects()
	for begun := time.Now(); warnings.Len() > 0 && time.Since(begun) < kittest.Deadline; {
		err = listSubjects()
	}
	if err != nil {
		t.Fatal(err)
	}

	b.Kill(3)
	if err := listSubjects(); !errors.Is(err, ops.ErrNoRegistry) || !strings.Contains(warnings.String(), "node 3 does not answer") {
		t.Errorf("without the registry's node: got %v and the warnings %q", err, warnings.String())
	}
}
