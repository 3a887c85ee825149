package deadletter

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Options configure the dead-letter queue writer.
type Options struct {
	Node         int32
	Image        func() *image.Image
	Layers       func(topic *image.Topic) kafkaconfig.Layers // returns the config layers of a topic
	Settings     func(group string) Settings
	Replicas     *partition.Table
	Leaders      *partition.Leaders // nil: there are no other nodes
	Links        link.Links
	Metadata     kit.Address
	Low          func(*partition.Replica) bool // whether its disk is too full for writes
	CheckStorage func(*image.Topic) error      // refuses a topic whose tenant is full; may be nil
	Pause        time.Duration                 // backoff before the first retry; 0 means one second
	Metrics      *Metrics
	Log          zerolog.Logger
}

// Settings are the group and broker configs of a dead-letter queue.
type Settings struct {
	Topic  string // errors.deadletterqueue.topic.name; empty disables the DLQ
	Copy   bool   // errors.deadletterqueue.copy.record.enable
	Prefix string // errors.deadletterqueue.topic.name.prefix, with which Topic must begin
	Create bool   // errors.deadletterqueue.auto.create.topics.enable
}

// EnabledTopic is the topic config that must be true for a topic to serve as a dead-letter queue.
const EnabledTopic = "errors.deadletterqueue.group.enable"

// Metrics counts the records whose DLQ write has succeeded or failed. A nil *Metrics records nothing.
type Metrics struct{ written, failed prometheus.Counter }

// NewMetrics returns the metrics of a node.
func NewMetrics(registerer prometheus.Registerer) *Metrics {
	all := kit.Registered(registerer, prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "chronik_share_dead_letters_total",
		Help: "Records written to dead-letter topics, and failed attempts to write one.",
	}, []string{"result"}))
	return &Metrics{written: all.WithLabelValues("written"), failed: all.WithLabelValues("failed")}
}

func (m *Metrics) wrote(records int) {
	if m != nil {
		m.written.Add(float64(records))
	}
}

func (m *Metrics) delayed(records int) {
	if m != nil {
		m.failed.Add(float64(records))
	}
}
