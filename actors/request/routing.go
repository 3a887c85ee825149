package request

// Serves reports whether a broker, which may be this one, serves clients.
func (e *Env) Serves(broker int32) bool { return e.IsAlive(broker) && !e.IsUnfit(broker) }

// IsUnfit reports whether a broker runs, but is stalled or has only a one-way link.
func (e *Env) IsUnfit(broker int32) bool { return e.Unfit != nil && e.Unfit(broker) }

// MayBeStale reports whether the cluster may have gone on without this broker, because it is stalled or has
// no contact with most brokers. It cannot tell whether those are dead, or have new topics and leaders.
func (e *Env) MayBeStale() bool {
	brokers, missing := e.Image().Brokers(), 0
	for _, broker := range brokers {
		if !e.Serves(broker.ID) {
			missing++
		}
	}
	return e.IsUnfit(e.NodeID) || 2*missing > len(brokers)
}
