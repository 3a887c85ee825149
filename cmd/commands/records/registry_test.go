package records

import (
	"io"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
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
	s := session.New(world, &session.Flags{Server: b.Addrs()[:1]})
	defer s.Close()
	registry, err := s.Registry()
	if err == nil {
		_, err = registry.Subjects(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
}
