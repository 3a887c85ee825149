package admin

import (
	"net/http"
	"slices"

	"github.com/klauspost/compress/gzhttp"
	"github.com/klauspost/compress/gzip"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
)

// maxScrapes limits the concurrent scrapes of each metrics handler. Further scrapers get 503.
const maxScrapes = 4

// nodeMetrics serves the metrics of the node. Its series of topics need the same permission as kafkaMetrics:
// a scraper without a login gets all the others. Credentials that fail are refused, so that it shows.
func nodeMetrics(options Options) http.HandlerFunc {
	limits := promhttp.HandlerOpts{MaxRequestsInFlight: maxScrapes}
	all := promhttp.HandlerFor(options.Gatherer, limits)
	anonymous := promhttp.HandlerFor(withoutTopics(options.Gatherer), limits)
	return func(w http.ResponseWriter, r *http.Request) {
		if callerOf(r).source == fromPeer {
			all.ServeHTTP(w, r)
			return
		}
		topics, options := Route{Pattern: r.Pattern, Permission: scrape}, options.current()
		switch who, refused := options.authorize(r, topics, false); {
		case refused == nil:
			all.ServeHTTP(w, r)
		case refused.status == http.StatusServiceUnavailable,
			r.Header.Get("Authorization") == "" && r.Header.Get(APIKeyHeader) == "":
			anonymous.ServeHTTP(w, r)
		default:
			options.refuse(w, topics, who, refused)
		}
	}
}

// withoutTopics leaves out the metrics that have the label topic or tenant.
func withoutTopics(all prometheus.Gatherer) prometheus.GathererFunc {
	isTopic := func(l *dto.LabelPair) bool { return l.GetName() == "topic" || l.GetName() == "tenant" }
	hasTopic := func(series *dto.Metric) bool { return slices.ContainsFunc(series.GetLabel(), isTopic) }
	return func() ([]*dto.MetricFamily, error) {
		families, err := all.Gather()
		return slices.DeleteFunc(families, func(family *dto.MetricFamily) bool {
			return slices.ContainsFunc(family.GetMetric(), hasTopic)
		}), err
	}
}

// kafkaMetrics serves the metrics of topics and groups. Large clusters have megabytes of them, in which the
// fastest compression finds nearly as much as the best.
func kafkaMetrics(options Options) http.HandlerFunc {
	compressed, err := gzhttp.NewWrapper(gzhttp.CompressionLevel(gzip.BestSpeed), gzhttp.EnableZstd(false))
	if err != nil {
		panic("BUG: got options that gzhttp refuses: " + err.Error())
	}
	slots := make(chan struct{}, maxScrapes)
	return compressed(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		default:
			http.Error(w, "too many scrapes at a time; try again later", http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		_ = options.Kafka(r.Context(), w) // fails only when the client has gone
	}))
}
