package nodeapi

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

// Mirrors returns the status of one mirror, or of all if name is empty.
func (a *Client) Mirrors(ctx context.Context, name string) (api.Status, error) {
	return onMirrors[api.Status](ctx, a, http.MethodGet, "?name="+url.QueryEscape(name), nil)
}

// AddMirror plans or stores a mirror.
func (a *Client) AddMirror(ctx context.Context, request api.Add) (api.Plan, error) {
	return onMirrors[api.Plan](ctx, a, http.MethodPost, "", request)
}

// ChangeMirror promotes, pauses or otherwise changes a mirror.
func (a *Client) ChangeMirror(ctx context.Context, request api.Change) (api.Changed, error) {
	changed, err := onMirrors[api.Changed](ctx, a, http.MethodPost, "/change", request)
	if err != nil && request.AsIs && strings.Contains(err.Error(), `unknown field "as_is"`) {
		request.AsIs, request.AbandonSource, request.NoFence = false, false, false // Release 0.5.0 implies them.
		return a.ChangeMirror(ctx, request)
	}
	return changed, err
}

// ReadSource has the node read records from the source of a mirror.
func (a *Client) ReadSource(ctx context.Context, request api.Read) (api.Records, error) {
	return onMirrors[api.Records](ctx, a, http.MethodPost, "/read", request)
}

func onMirrors[R any](ctx context.Context, a *Client, method, path string, request any,
) (response R, err error) {
	err = a.doWithin(ctx, admin.MirrorTimeout+5*time.Second, method, "/admin/mirrors"+path, request, &response)
	return response, err
}
