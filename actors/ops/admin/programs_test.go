package admin

import (
	"slices"
	"testing"
)

func TestConnectionsAreGroupedByProgram(t *testing.T) {
	got := Programs(Clients{NodeID: 2, Clients: []Client{
		{ClientID: "app", Address: "10.0.0.1:1", Requests: 1},
		{ClientID: "app", Address: "10.0.0.1:2", Software: "kgo", Requests: 2},
		{ClientID: "app", Address: "10.0.0.2:1", Software: "kgo"},
		{ClientID: "app", Address: "10.0.0.2:2", Software: "librdkafka"},
	}}, Clients{NodeID: 1, Clients: []Client{
		{ClientID: "app", Address: "10.0.0.1:3", Software: "kgo", Requests: 4},
		{ClientID: "other", Address: "10.0.0.1:4", Software: "kgo"},
	}})
	if len(got) != 4 || got[0].Connections != 3 || got[0].Requests != 7 || got[0].Software != "kgo" ||
		!slices.Equal(got[0].Nodes, []int32{1, 2}) {
		t.Errorf("got %+v", got)
	}
}
