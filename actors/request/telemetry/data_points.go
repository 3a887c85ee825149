package telemetry

import (
	"math"

	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
)

// value is what a data point adds to the sums.
type value struct {
	sum     float64
	count   uint64
	counter bool // an increase since the last report
	total   bool // cumulative temporality, which cannot be summed
}

// usable reports whether the value is finite, not cumulative and, for a counter, not negative.
func (v value) usable() bool {
	return !v.total && !math.IsNaN(v.sum) && !math.IsInf(v.sum, 0) && (!v.counter || v.sum >= 0)
}

// valuesOf returns what a metric adds.
//
//	gauge, sum that may fall      one measurement for each data point
//	sum that only rises           an increase
//	histogram                     as many measurements as it has counted
//	summary                       nothing, since it always counts from the beginning
func valuesOf(metric *otlp.Metric) []value {
	var values []value
	switch data := metric.GetData().(type) {
	case *otlp.Metric_Gauge:
		for _, point := range data.Gauge.GetDataPoints() {
			values = append(values, value{sum: numberOf(point), count: 1})
		}
	case *otlp.Metric_Sum:
		rises := data.Sum.GetIsMonotonic()
		total := rises && isCumulative(data.Sum.GetAggregationTemporality())
		for _, point := range data.Sum.GetDataPoints() {
			values = append(values, value{sum: numberOf(point), count: 1, counter: rises, total: total})
		}
	case *otlp.Metric_Histogram:
		total := isCumulative(data.Histogram.GetAggregationTemporality())
		for _, point := range data.Histogram.GetDataPoints() {
			values = append(values, value{sum: point.GetSum(), count: point.GetCount(), total: total})
		}
	case *otlp.Metric_ExponentialHistogram:
		total := isCumulative(data.ExponentialHistogram.GetAggregationTemporality())
		for _, point := range data.ExponentialHistogram.GetDataPoints() {
			values = append(values, value{sum: point.GetSum(), count: point.GetCount(), total: total})
		}
	case *otlp.Metric_Summary:
		for range data.Summary.GetDataPoints() {
			values = append(values, value{total: true})
		}
	}
	return values
}

func isCumulative(how otlp.AggregationTemporality) bool {
	return how != otlp.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA
}

func numberOf(point *otlp.NumberDataPoint) float64 {
	if whole, is := point.GetValue().(*otlp.NumberDataPoint_AsInt); is {
		return float64(whole.AsInt)
	}
	return point.GetAsDouble()
}
