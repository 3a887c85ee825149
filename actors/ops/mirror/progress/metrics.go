package progress

import (
	"cmp"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

var (
	lagMetric = prometheus.NewDesc("chronik_mirror_lag_records",
		"Offsets that the partitions led here lacked at their last contact with the source.",
		[]string{"mirror", "topic"}, nil)
	ageMetric = prometheus.NewDesc("chronik_mirror_last_success_age_seconds",
		"Time since a part of a mirror last had all that the source had, or since this node began to copy it.",
		[]string{"mirror", "part"}, nil)
	partitionsMetric = prometheus.NewDesc("chronik_mirror_partitions",
		"Partitions of a mirror that are led here, by their state.", []string{"mirror", "state"}, nil)
	bytesMetric = prometheus.NewDesc("chronik_mirror_fetched_bytes_total",
		"Bytes of records that this node has fetched from the source.", []string{"mirror"}, nil)
	problemsMetric = prometheus.NewDesc("chronik_mirror_problems",
		"Problems of a mirror that this node sees.", []string{"mirror"}, nil)
)

// recordsPart is the value of the label part for all topics but that of the schema registry.
const recordsPart = "records"

// Describe implements prometheus.Collector.
func (b *Board) Describe(to chan<- *prometheus.Desc) {
	all := []*prometheus.Desc{lagMetric, ageMetric, partitionsMetric, bytesMetric, problemsMetric}
	for _, metric := range all {
		to <- metric
	}
}

// Collect implements prometheus.Collector. Without a mirror there are no series.
func (b *Board) Collect(to chan<- prometheus.Metric) {
	current := b.Env.Image()
	for _, mirror := range image.Mirrors(current) {
		gauge := func(metric *prometheus.Desc, value float64, labels ...string) {
			labels = append([]string{mirror.Name}, labels...)
			to <- prometheus.MustNewConstMetric(metric, prometheus.GaugeValue, value, labels...)
		}
		lags, ages, states := b.measure(current, &mirror)
		for topic, lag := range lags {
			gauge(lagMetric, float64(lag), topic)
		}
		for part, age := range ages {
			gauge(ageMetric, age.Seconds(), part)
		}
		for _, state := range api.States[1:] {
			gauge(partitionsMetric, float64(states[state]), string(state))
		}
		gauge(problemsMetric, float64(len(b.problemsOf(current, &mirror))))
		fetched := float64(b.Mirror(mirror.Name).Bytes.Load())
		to <- prometheus.MustNewConstMetric(bytesMetric, prometheus.CounterValue, fetched, mirror.Name)
	}
}

func (b *Board) measure(i *image.Image, mirror *image.Mirror,
) (lags map[string]int64, ages map[string]time.Duration, states map[api.State]int) {
	lags, ages, states = map[string]int64{}, map[string]time.Duration{}, map[api.State]int{}
	b.eachLed(i, mirror, func(p *led) {
		if states[p.state]++; !p.topic.Copy.Follows() {
			return
		}
		if lag, known := p.lag(); known {
			lags[p.topic.Name] += lag
		}
		part := recordsPart
		if p.topic.Name == image.SchemasTopic {
			part = api.Schemas
		}
		ages[part] = max(ages[part], p.age)
	})
	if sync := b.Mirror(mirror.Name).Sync.Load(); sync != nil {
		for _, part := range syncedParts {
			if outcome := sync.Parts[part]; outcome.Off == "" {
				ages[part] = b.Env.Now().Sub(cmp.Or(outcome.At, sync.Since)).Abs()
			}
		}
	}
	return lags, ages, states
}
