package nodeapi

import (
	"context"
	"net/http"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// Settings returns the settings of the cluster.
func (a *Client) Settings(ctx context.Context) (settings admin.ClusterSettings, err error) {
	err = a.Read(ctx, "/admin/settings", &settings)
	return settings, err
}

// ChangeSetting sets or unsets a setting of the cluster, or with DryRun says what that would do.
func (a *Client) ChangeSetting(
	ctx context.Context, change admin.ChangeSetting,
) (result admin.SettingChanged, err error) {
	err = a.do(ctx, http.MethodPost, "/admin/settings", change, &result)
	return result, err
}
