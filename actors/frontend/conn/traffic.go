package conn

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Traffic has the totals of client traffic since the broker started.
type Traffic struct {
	BytesIn, BytesOut int64
	Requests          int64
	Writes            int64         // produce requests that were answered
	Writing           time.Duration // the total latency of those requests
}

// Traffic computes the totals from the metrics. Any goroutine may call it.
func (m *Metrics) Traffic() Traffic {
	t := Traffic{BytesIn: int64(valueOf(m.bytesIn)), BytesOut: int64(valueOf(m.bytesOut))}
	for key, one := range m.seconds {
		if one == nil {
			continue
		}
		count, seconds := timesOf(one)
		t.Requests += count
		if kmsg.Key(key) == kmsg.Produce {
			t.Writes, t.Writing = count, time.Duration(seconds*float64(time.Second))
		}
	}
	return t
}

func valueOf(counter prometheus.Counter) float64 {
	var read dto.Metric
	_ = counter.Write(&read) // a counter has no error
	return read.GetCounter().GetValue()
}

func timesOf(observer prometheus.Observer) (count int64, seconds float64) {
	var read dto.Metric
	if metric, is := observer.(prometheus.Metric); is {
		_ = metric.Write(&read) // nor has a histogram
	}
	return int64(read.GetHistogram().GetSampleCount()), read.GetHistogram().GetSampleSum()
}
