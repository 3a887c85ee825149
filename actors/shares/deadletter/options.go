package deadletter

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
)

// Options are what the actor works with.
type Options struct {
	Node     int32
	Image    func() *image.Image
	Layers   func(topic *image.Topic) kafkaconfig.Layers // where the configs of a topic come from
	Settings func(group string) Settings
	Replicas *partition.Table
	Leaders  *partition.Leaders // nil: there are no other nodes
	Links    interface{ Link(node int32) kit.Address }
	Metadata kit.Address
	Low      func() bool   // the disk is nearly full: clients cannot write either
	Pause    time.Duration // before the second attempt; 0: a second
	Metrics  *Metrics
	Log      zerolog.Logger
}

// Settings are what a group, and the cluster, say about dead letters.
type Settings struct {
	Topic  string // errors.deadletterqueue.topic.name; "": none
	Copy   bool   // errors.deadletterqueue.copy.record.enable
	Prefix string // errors.deadletterqueue.topic.name.prefix, that topics for letters have
	Create bool   // errors.deadletterqueue.auto.create.topics.enable
}

// EnabledTopic is the config of a topic that allows letters.
const EnabledTopic = "errors.deadletterqueue.group.enable"

// Metrics count letters. Nil keeps none.
type Metrics struct{ written, failed prometheus.Counter }

// NewMetrics returns the metrics of a node.
func NewMetrics(registerer prometheus.Registerer) *Metrics {
	all := kit.Registered(registerer, prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "chronik_share_dead_letters_total",
		Help: "Records that share groups gave up: written to their dead-letter topic, or lost as that failed.",
	}, []string{"result"}))
	return &Metrics{written: all.WithLabelValues("written"), failed: all.WithLabelValues("failed")}
}

func (m *Metrics) wrote(records int) {
	if m != nil {
		m.written.Add(float64(records))
	}
}

func (m *Metrics) gaveUp(records int) {
	if m != nil {
		m.failed.Add(float64(records))
	}
}
