package nodeapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// RequestFaults calls the route of the faults on Kafka requests, or the route below it that suffix names.
// fault is the body, or nil.
func (a *Client) RequestFaults(ctx context.Context, method, suffix string, fault *admin.RequestFault,
) (faults admin.RequestFaults, err error) {
	var body any
	if fault != nil {
		body = fault
	}
	err = a.do(ctx, method, admin.RequestFaultsPath+suffix, body, &faults)
	refused, is := errors.AsType[*RefusedError](err)
	if is && strings.HasSuffix(refused.text, http.StatusText(http.StatusNotFound)) { // It has given no reason.
		err = fmt.Errorf("%s is older than this command, and has no faults on requests: %w", a.name(), err)
	}
	return faults, err
}
