package nodeapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// Live returns an error if the node does not answer, or needs a restart. It needs no credentials.
func (a *Client) Live(ctx context.Context) error {
	code, body, err := a.probe().Call(ctx, RequestTimeout, http.MethodGet, "/healthz", nil)
	if err == nil && code != http.StatusOK {
		err = fmt.Errorf("%s: %s", a.name(), refusal(code, body))
	}
	return err
}

// Healthy returns an error unless the node's status is free of problems. It needs no credentials.
func (a *Client) Healthy(ctx context.Context) error {
	code, body, err := a.probe().Call(ctx, RequestTimeout, http.MethodGet, "/readyz?include=cluster", nil)
	if err != nil || code == http.StatusOK {
		return err
	}
	return fmt.Errorf("%s: %s", a.name(), refusal(code, body))
}

// StopObstacle returns why the node should not be stopped now, or "". It needs no credentials.
func (a *Client) StopObstacle(ctx context.Context, asked admin.StopQuery) (string, error) {
	path := "/admin/can-stop"
	if asked.Wait > 0 {
		path += "?" + url.Values{"wait": {asked.Wait.String()}, "delay": {max(asked.Delay, 0).String()}}.Encode()
	}
	code, body, err := a.probe().Call(ctx, RequestTimeout, http.MethodGet, path, nil)
	switch {
	case err != nil || code == http.StatusOK:
		return "", err
	case code == http.StatusServiceUnavailable:
		return fmt.Sprintf("%s should keep running: %s", a.name(), refusal(code, body)), nil
	}
	return "", fmt.Errorf("%s: %s", a.name(), refusal(code, body))
}
