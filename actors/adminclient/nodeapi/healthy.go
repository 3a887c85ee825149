package nodeapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// Healthy returns an error unless the node's status is free of problems. It needs no credentials.
func (a *Client) Healthy(ctx context.Context) error {
	code, body, err := a.probe().Call(ctx, RequestTimeout, http.MethodGet, "/readyz?include=cluster", nil)
	switch {
	case err != nil || code == http.StatusOK:
		return err
	case code != http.StatusBadRequest:
		return fmt.Errorf("%s: %s", a.name(), refusal(code, body))
	}
	// During a package upgrade the node is older than this command, and shows its status to everybody.
	status, err := a.Status(ctx)
	if err == nil && !status.Healthy() {
		err = errors.New("the cluster needs attention; cluster status says why")
	}
	return err
}
