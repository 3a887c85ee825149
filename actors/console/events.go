package console

import (
	"context"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/internal/events"
)

// These are no methods of Host, because the types of events would then be part of the supported API.

// SetEventReader gives a new Host access to the events of the cluster.
func SetEventReader(h *Host, reader eventlog.Reader) { h.events = reader }

// Events returns the events that a query selects, as far as who may see them.
func Events(ctx context.Context, h *Host, who Person, query events.Query) events.Report {
	mayDescribe := func(resource acl.Resource) bool { return h.May(who, acl.Describe, resource) }
	return h.events.Read(ctx, query, mayDescribe)
}
