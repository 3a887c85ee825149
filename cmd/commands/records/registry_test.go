package records

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

func TestTheRegistryOfAnotherNodeIsFound(t *testing.T) {
	b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.TCP(), chroniktest.Topics(3, "orders"), chroniktest.Configure(func(c *config.Config) {
		if c.NodeID == 3 {
			c.Registry.Bind = "127.0.0.1:0"
		}
	}))
	world := session.World{Context: t.Context(), Environ: []string{"HOME=" + t.TempDir()}, Stdout: io.Discard, Stderr: io.Discard}
	listSubjects := func() error {
		s := session.New(world, &session.Flags{Server: b.Addrs()[:1]})
		defer s.Close()
		registry, err := s.Registry()
		if err == nil {
			_, err = registry.Subjects(t.Context())
		}
		return err
	}
	// The discovery ignores a node that answers slowly, so it is repeated on a busy machine.
	err := listSubjects()
	for begun := time.Now(); errors.Is(err, ops.ErrNoRegistry) && time.Since(begun) < kittest.Deadline; {
		err = listSubjects()
	}
	if err != nil {
		t.Fatal(err)
	}
}
