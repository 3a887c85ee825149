package nodeapi

import (
	"context"
	"net/http"

	"github.com/chronik-go/chronik/actors/events"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// Events asks for the events of all nodes.
func (a *Client) Events(ctx context.Context, query events.Query) (report events.Report, err error) {
	path := "/admin/events?" + admin.EventParameters(query).Encode()
	err = a.callJSON(ctx, changeTimeout, http.MethodGet, path, nil, &report)
	return report, err
}
