package console

import (
	"context"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/events"
)

// Events returns the events that a query selects, as far as who may see them.
func (h *Host) Events(ctx context.Context, who Person, query events.Query) events.Report {
	mayDescribe := func(resource acl.Resource) bool { return h.May(who, acl.Describe, resource) }
	return h.EventReader.Read(ctx, query, mayDescribe)
}
