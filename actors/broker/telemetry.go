package broker

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/request/telemetry"
	"github.com/chronik-go/chronik/internal/pemfile"
)

// loadCollector returns the collector for the metrics of clients, with the CAs of its file.
func loadCollector(settings *config.ClientMetrics) (collector telemetry.Collector, err error) {
	if settings.Endpoint == "" {
		return collector, nil
	}
	collector.Endpoint, collector.Version = settings.Endpoint, admin.ReadBuild().Version
	if collector.Headers, err = settings.ParseHeaders(); err != nil {
		return collector, fmt.Errorf("client_metrics.headers: %w", err)
	}
	if collector.Roots, err = pemfile.SystemPoolWith(settings.CA); err != nil {
		return collector, fmt.Errorf("client_metrics.ca: %w", err)
	}
	return collector, nil
}
