package report

import "github.com/chronik-go/chronik/actors/metadata/downgrade"

// OldestRelease returns the oldest release that nothing is known to rule out. Unlike the release in the
// status, it does not rise because a node is silent.
func (r *Reporter) OldestRelease() string {
	return string(downgrade.Of(r.Current.Image(), r.downgradeLimits()).Oldest)
}

// downgradeLimit returns nil while the metadata of this node may be incomplete.
func (r *Reporter) downgradeLimit() *downgrade.Limit {
	if r.IsStarting() {
		return nil
	}
	return new(downgrade.OfCluster(r.Current.Image(), r.downgradeLimits()))
}

// downgradeLimits returns the limits of this node and of the peers that have reported theirs.
func (r *Reporter) downgradeLimits() map[int32]downgrade.Limit {
	limits := map[int32]downgrade.Limit{r.Node: r.ownDowngradeLimit()}
	if r.Peers == nil {
		return limits
	}
	for _, peer := range r.linked() {
		if limit := r.exchange.findingsOf(peer).Downgrade; limit.Oldest != "" {
			limits[peer.Node] = limit
		}
	}
	return limits
}

func (r *Reporter) ownDowngradeLimit() downgrade.Limit {
	return downgrade.OfNode(downgrade.Node{
		ID: r.Node, Directory: r.Shards.Home().Dir.Version(), History: &r.Current.History,
	})
}
