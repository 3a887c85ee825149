package console

import (
	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// History returns a reader of the cluster's history with the permissions of who.
func (h *Host) History(who Person) history.Reader {
	return history.Reader{
		Env: h.Env, Local: h.Actor, Links: h.Links, Who: tunnel.Client(who),
		MayDescribe: func(resource acl.Resource) bool { return h.May(who, acl.Describe, resource) },
	}
}
