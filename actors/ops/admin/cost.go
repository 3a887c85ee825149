package admin

import "slices"

// Cost says what a problem costs clients.
type Cost string

// The costs of problems.
const (
	Outage    Cost = "outage"    // Some requests cannot be served.
	Loss      Cost = "loss"      // Acknowledged data is gone, or may be.
	Degraded  Cost = "degraded"  // Clients are served, by fewer nodes or replicas than there should be.
	Attention Cost = "attention" // Clients notice nothing so far.
)

// Costs has all costs, the highest first.
var Costs = []Cost{Outage, Loss, Degraded, Attention}

func (c Cost) rank() int { return slices.Index(Costs, c) }
