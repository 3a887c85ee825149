package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Retention is a default retention of topics. A negative limit deletes nothing.
type Retention struct{ Millis, Bytes int64 }

// Expiring is what GET /admin/settings/expiring shows: the records that are beyond a Retention, in the
// partitions that one node leads.
type Expiring struct {
	Partitions []ExpiringPartition `json:"partitions"`
}

// ExpiringPartition counts offsets, so it includes transaction markers and the gaps that compaction has left.
type ExpiringPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Records   int64  `json:"records"`
	AtLeast   bool   `json:"at_least,omitempty"` // A part of the log could not be counted.
}

func countExpiring(o *Options, w http.ResponseWriter, r *http.Request) {
	limit := Retention{Millis: -1, Bytes: -1}
	for name, into := range map[string]*int64{"ms": &limit.Millis, "bytes": &limit.Bytes} {
		if number, err := strconv.ParseInt(r.URL.Query().Get(name), 10, 64); err == nil {
			*into = number
		} else if r.URL.Query().Has(name) {
			writeJSON(w, http.StatusBadRequest, Changed{Message: name + ": is not a whole number"})
			return
		}
	}
	writeJSON(w, http.StatusOK, o.Expiring(r.Context(), limit))
}

// ExpiringOn asks another node for its Expiring over the peer link.
func ExpiringOn(
	ctx context.Context, links func(int32) kit.Address, node int32, limit Retention,
) (expiring Expiring, err error) {
	address := fmt.Sprintf("http://node/admin/settings/expiring?ms=%d&bytes=%d", limit.Millis, limit.Bytes)
	request, err := http.NewRequest(http.MethodGet, address, nil)
	if err != nil {
		return expiring, err
	}
	response, err := relayMethod.Call(ctx, link.LinksFunc(links), node, request)
	if err != nil {
		return expiring, err
	}
	if response.StatusCode != http.StatusOK {
		return expiring, fmt.Errorf("node %d answers with status %d", node, response.StatusCode)
	}
	err = json.NewDecoder(response.Body).Decode(&expiring)
	return expiring, err
}
