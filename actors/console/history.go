package console

import (
	"context"

	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/raftactor/link"
)

// History returns a reader of the cluster's history with the permissions of who. It is not a method of Host,
// because the types of package history would then be part of the supported API.
func History(h *Host, who Person) history.Reader {
	return history.Reader{
		Env: h.Env, Local: h.Actor,
		MayDescribe: func(resource acl.Resource) bool { return h.May(who, acl.Describe, resource) },
		Call: func(ctx context.Context, node int32, body []byte) ([]byte, error) {
			if h.Links == nil {
				return nil, link.ErrDown
			}
			call := tunnel.Call{Kind: tunnel.HistoryCall, Who: tunnel.Client(who), Body: body}
			return tunnel.CallPeer(ctx, h.Links.Link(node), node, &call)
		},
	}
}
