package nodeapi

import (
	"context"
	"net/http"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

const scrubPath = "/admin/scrub"

// StartScrub has the node begin a scrub pass, whose number is the Pass of the result.
func (a *Client) StartScrub(ctx context.Context) (report admin.ScrubReport, err error) {
	err = a.callJSON(ctx, changeTimeout, http.MethodPost, scrubPath, struct{}{}, &report)
	return report, err
}

// Scrub asks for the progress of the node's scrubber, and for the damage that the node knows of.
func (a *Client) Scrub(ctx context.Context) (report admin.ScrubReport, err error) {
	err = a.Read(ctx, scrubPath, &report)
	return report, err
}
