package report

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/internal/show"
)

// observeTenants is called every round. It measures the tenants' storage, adds the usage of the other nodes,
// and keeps that of this node for them.
func (r *Reporter) observeTenants() {
	i := r.Current.Image()
	peers := map[uint64]quota.Report{}
	if r.Peers != nil {
		for _, peer := range r.linked() {
			if last, heard := r.exchange.noticeOf(peer); heard {
				peers[last.Instance] = last.Tenants
			}
		}
	}
	own := r.Tenants.Update(peers, func(t *tenants.Tenant) (stored int64) {
		for topic := range image.TopicsOf(i, t) {
			stored += r.ledBytes(topic)
		}
		return stored
	})
	r.exchange.sending.Lock()
	defer r.exchange.sending.Unlock()
	r.exchange.tenants = own
}

// ledBytes returns the size of the partitions of a topic that this node leads, with all their replicas.
// Leaders count for their followers, so that the figure stays the same while a node is down.
func (r *Reporter) ledBytes(topic *image.Topic) (bytes int64) {
	local := r.Table.TopicByID(topic.ID)
	for _, p := range topic.Partitions {
		if replica := local.Replica(p.Index); replica != nil {
			if view, leadership := replica.Observe(); view != nil && leadership.Ready {
				bytes += view.Size() * int64(len(p.Replicas)-len(p.Removing))
			}
		}
	}
	return bytes
}

// tenantAlarms names the tenants whose producers are refused.
func (r *Reporter) tenantAlarms(i *image.Image) (alarms []admin.Alarm) {
	for _, t := range image.Tenants(i) {
		if r.Tenants.IsFull(t) {
			text := fmt.Sprintf("the tenant %s has used up its storage of %s", t.Name, show.Bytes(t.Storage))
			alarms = append(alarms, admin.AlarmOf(events.TenantFull).Saying("tenant/"+t.Name, text))
		}
	}
	return alarms
}

var (
	tenantUsageMetric = prometheus.NewDesc("chronik_tenant_usage",
		"What each tenant uses of the whole cluster: partitions, storage_bytes, and produce_rate and "+
			"consume_rate in bytes per second.", []string{"tenant", "resource"}, nil)
	tenantLimitMetric = prometheus.NewDesc("chronik_tenant_limit",
		"The limit of that usage, if the tenant has one.", []string{"tenant", "resource"}, nil)
)

func (r *Reporter) collectTenants(to chan<- prometheus.Metric) {
	i := r.Current.Image()
	for _, t := range image.Tenants(i) {
		report := func(resource string, usage, limit int64) {
			to <- prometheus.MustNewConstMetric(tenantUsageMetric, prometheus.GaugeValue, float64(usage), t.Name,
				resource)
			if limit > 0 {
				to <- prometheus.MustNewConstMetric(tenantLimitMetric, prometheus.GaugeValue, float64(limit), t.Name,
					resource)
			}
		}
		usage := r.Tenants.Complete(t, image.CountTopics(i, t))
		report("partitions", int64(usage.Partitions), int64(t.Partitions))
		report("storage_bytes", usage.Storage, t.Storage)
		report("produce_rate", usage.ProduceRate, t.ProduceRate)
		report("consume_rate", usage.ConsumeRate, t.ConsumeRate)
	}
}
