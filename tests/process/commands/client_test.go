package commands

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// Connected clients are listed with what they call themselves, their user, and what they do.
func TestConnectedClientsAreListed(t *testing.T) {
	t.Parallel()
	makeUser(t, "visitor größe", "secret")
	client, err := kgo.NewClient(kgo.SeedBrokers(safe), kgo.ClientID("odd \x1b[2J name"),
		kgo.SoftwareNameAndVersion("some-software", "3.4"),
		kgo.SASL(scram.Auth{User: "visitor größe", Pass: "secret"}.AsSha256Mechanism()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	if err := client.Ping(bounded(t)); err != nil {
		t.Fatal(err)
	}
	var found []struct {
		Software string `json:"software"`
		Version  string `json:"version"`
		ClientID string `json:"client_id"`
		User     string `json:"user"`
		Listener string `json:"listener"`
		Requests int    `json:"requests"`
		BytesIn  int    `json:"bytes_in"`
	}
	list := func(arguments ...string) *call {
		return chronik(t, append([]string{"client", "list"}, arguments...)...).as(admin, password).with("CHRONIK_SERVER=")
	}
	list("-c", config, "--of", "visitor größe", "--json").decodes(t, &found)
	if len(found) != 1 || found[0].Software != "some-software" || found[0].Version != "3.4" ||
		found[0].ClientID != "odd \x1b[2J name" || found[0].Listener != "safe" || found[0].Requests == 0 || found[0].BytesIn == 0 {
		t.Errorf("got %+v", found)
	}
	status, shown := list("-c", config, "--software", "SOME-").atTerminal(t, 200).ends()
	if status != 0 || !strings.Contains(shown, `odd \x1b[2J name`) || !strings.Contains(shown, "some-software 3.4") {
		t.Errorf("got %d, %q", status, shown)
	}
	list("-s", safe).succeeds(t)
}
