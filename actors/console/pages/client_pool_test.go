package pages

import (
	"testing"

	"github.com/chronik-go/chronik/actors/console"
)

// TestManyChangesLeaveFewClients: each change gets a new client, and those before it do not pile up until they are
// idle.
func TestManyChangesLeaveFewClients(t *testing.T) {
	p := newClientPool(&console.Host{})
	defer p.close()
	who := console.Person{Principal: "User:ann", Address: "127.0.0.1:5"}
	for range 10 * maxReplacedClients {
		if _, err := p.client(who); err != nil {
			t.Fatal(err)
		}
		p.renew(who)
	}
	if len(p.old) > maxReplacedClients {
		t.Errorf("got %d old clients, want at most %d", len(p.old), maxReplacedClients)
	}
}
