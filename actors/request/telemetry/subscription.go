package telemetry

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// everyMetric stands for all metrics.
const everyMetric = "*"

// Subscription is what one client shall report.
type Subscription struct {
	ID       int32
	Metrics  []string // name prefixes, or everyMetric; empty requests no metrics
	Interval time.Duration
}

// subscriptions are those of the cluster.
type subscriptions struct {
	from    image.ClientMetrics // that the reports were read from
	reports []kafkaconfig.Report
}

// follow parses the client-metrics configs again if they have changed.
func (s *subscriptions) follow(now image.ClientMetrics) {
	if s.from == now {
		return
	}
	s.from, s.reports = now, nil
	for all := now.Iterator(); !all.Done(); {
		_, configs, _ := all.Next()
		s.reports = append(s.reports, kafkaconfig.ReportOf(configs))
	}
}

// of merges the subscriptions that match a client: the union of their metrics, at the shortest interval.
func (s *subscriptions) of(id InstanceID, client *Client) Subscription {
	one := Subscription{Interval: kafkaconfig.ReportOf(nil).Interval}
	attributes := client.attributes(id)
	for i := range s.reports {
		if report := &s.reports[i]; report.Matches(attributes) {
			one.add(report)
		}
	}
	if slices.Contains(one.Metrics, everyMetric) {
		one.Metrics = []string{everyMetric}
	}
	one.ID = one.number(id)
	return one
}

func (s *Subscription) add(report *kafkaconfig.Report) {
	for _, name := range report.Metrics {
		if !slices.Contains(s.Metrics, name) {
			s.Metrics = append(s.Metrics, name)
		}
	}
	s.Interval = min(s.Interval, report.Interval)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// number computes the subscription id as Kafka does. The id is the same on all nodes, and changes with the
// metrics or the interval.
func (s *Subscription) number(id InstanceID) int32 {
	asked := fmt.Sprintf("[%s]%d", strings.Join(s.Metrics, ", "), s.Interval.Milliseconds())
	folded := binary.BigEndian.Uint64(id[:8]) ^ binary.BigEndian.Uint64(id[8:])
	return int32(crc32.Checksum([]byte(asked), castagnoli) ^ uint32(folded>>32) ^ uint32(folded))
}

// attributes returns the properties of a client that subscriptions can match, named as in KIP-714.
func (c *Client) attributes(id InstanceID) map[string]string {
	return map[string]string{
		"client_instance_id": id.String(), "client_id": c.ID, "client_software_name": c.Software,
		"client_software_version": c.SoftwareVersion, "client_source_address": c.Host,
	}
}
