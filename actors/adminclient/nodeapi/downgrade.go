package nodeapi

import (
	"context"
	"encoding/json"
	"net/http"
)

// OldestRelease returns the oldest release to which the cluster may go back, or "" if the node does not say.
// It sends no secret and never prompts.
func (a *Client) OldestRelease(ctx context.Context) string {
	var health struct {
		Oldest string `json:"oldest_release"`
	}
	_, body, err := a.probe().Call(ctx, RequestTimeout, http.MethodGet, "/admin/health?include=downgrade", nil)
	if err != nil || json.Unmarshal(body, &health) != nil {
		return ""
	}
	return health.Oldest
}
