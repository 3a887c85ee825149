package imports

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
)

// unruledAccess says who may use a resource that has no ACL.
type unruledAccess int

const (
	unruledUnknown unruledAccess = iota
	unruledClosed
	unruledOpen
	unruledHidden // The config is set. Kafka hides the values of its authorizer's configs.
)

// unruledAccess asks a broker of a cluster that has an authorizer. It takes DescribeConfigs on the cluster.
func (c *cluster) unruledAccess(ctx context.Context) unruledAccess {
	brokers, err := c.admin.ListBrokers(ctx)
	if err != nil || len(brokers) == 0 {
		return unruledUnknown
	}
	answers, err := c.admin.DescribeBrokerConfigs(ctx, brokers[0].NodeID)
	if err != nil || len(answers) == 0 {
		return unruledUnknown
	}
	return unruledAccessOf(answers[0].Configs)
}

func unruledAccessOf(configs []kadm.Config) unruledAccess {
	access := unruledUnknown
	for _, config := range configs {
		switch {
		case config.Key == "authorizer.class.name" && config.MaybeValue() != "": // Only Kafka has a class.
			access = unruledClosed
		case config.Key != kafkaconfig.OpenUnruled:
		case config.Value == nil:
			return unruledHidden
		case *config.Value == "false":
			return unruledClosed
		default:
			return unruledOpen
		}
	}
	return access
}

// warnOfOpenSource warns if clients may rely on access that no ACL grants, which the new cluster would deny.
// Both clusters have an authorizer, and acls are those of the source.
func (r *run) warnOfOpenSource(ctx context.Context, acls []rules.ACL) {
	const advice = "Unless the new cluster has access.open_unruled, only super users may use topics, groups " +
		"and transactional ids that have no ACL: add ACLs before the clients move."
	source := r.from.unruledAccess(ctx)
	if source == unruledClosed || r.to.unruledAccess(ctx) == unruledOpen {
		return
	}
	var names []string
	for _, topic := range r.Topics {
		if !slices.ContainsFunc(acls, func(p rules.ACL) bool {
			return p.Kind == kmsg.ACLResourceTypeTopic && p.Concerns(topic.Name)
		}) {
			names = append(names, topic.Name)
		}
	}
	unruled := ""
	if len(names) > 0 {
		unruled = " No ACL covers " + few(names) + "."
	}
	switch {
	case source == unruledOpen:
		r.warn("the source has %s=true. %s%s", kafkaconfig.OpenUnruled, advice, unruled)
	case source == unruledHidden:
		r.warn("the source sets %s, and hides the value. %s%s", kafkaconfig.OpenUnruled, advice, unruled)
	case len(names) > 0:
		r.warn("the source does not say whether it has %s=true, the default of Amazon MSK. %s%s",
			kafkaconfig.OpenUnruled, advice, unruled)
	}
}

// warnOfNoAuthorizer is for a source without an authorizer.
func (r *run) warnOfNoAuthorizer(ctx context.Context) {
	if r.to.unruledAccess(ctx) == unruledClosed {
		r.warn("the source lets everybody do everything, and the new cluster enforces ACLs: add ACLs before the " +
			"clients move, or turn on access.open_unruled.")
	}
}
