package admin

import "testing"

func TestKillSelectsConnectionsByAllGivenFields(t *testing.T) {
	client := Client{User: "User:ann", ClientID: "billing", Address: "[2001:db8::1]:4000"}
	for selection, want := range map[KillClients]bool{
		{User: "ann"}:                           true,
		{User: "User:ann", ClientID: "billing"}: true,
		{Address: "2001:DB8:0:0:0:0:0:1"}:       true,
		{Address: "[2001:db8::1]:4000"}:         true,
		{Address: "[2001:db8::1]:4001"}:         false,
		{User: "an"}:                            false,
		{User: "ann", ClientID: "other"}:        false,
		{User: "ann", Address: "192.0.2.1"}:     false,
	} {
		if err := selection.Check(); err != nil || selection.Matches(client) != want {
			t.Errorf("%+v: got the error %v, want none and a match: %v", selection, err, want)
		}
	}
	for _, selection := range []KillClients{{}, {User: "ann", Address: "host.example"}} {
		if selection.Check() == nil {
			t.Errorf("%+v was accepted", selection)
		}
	}
}
