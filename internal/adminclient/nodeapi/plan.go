package nodeapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// Plan asks for the plan of the reconciler.
func (a *Client) Plan(ctx context.Context) (plan admin.Plan, err error) {
	err = a.callJSON(ctx, changeTimeout, http.MethodGet, "/admin/plan", nil, &plan)
	return plan, err
}

// Progress asks how far the removal or the maintenance of a node is.
func (a *Client) Progress(ctx context.Context, id int32) (node admin.NodeProgress, err error) {
	err = a.callJSON(ctx, changeTimeout, http.MethodGet, fmt.Sprintf("/admin/nodes/%d", id), nil, &node)
	return node, err
}

// StatusOf returns the HTTP status of a *RefusedError, and 0 for other errors.
func StatusOf(err error) int {
	if refused, is := errors.AsType[*RefusedError](err); is {
		return refused.Code
	}
	return 0
}

// IsTemporary reports whether a failed request may succeed after a restart of the node or an election.
func IsTemporary(err error) bool {
	status := StatusOf(err)
	return err != nil && !IsDenied(err) && (status == 0 || status >= http.StatusInternalServerError)
}
