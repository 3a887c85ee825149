package config

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// ClientMetrics is the table [client_metrics]. It configures the forwarding of client telemetry (KIP-714).
type ClientMetrics struct {
	Endpoint string `toml:"endpoint" scope:"node" help:"URL of an OpenTelemetry collector that client metrics (KIP-714) are forwarded to, such as http://collector:4318; empty: they are only aggregated at /metrics"`
	Headers  string `toml:"headers" scope:"node" is:"secret" help:"HTTP headers for the OpenTelemetry collector: NAME=VALUE,NAME=VALUE with percent-encoded values, as in OTEL_EXPORTER_OTLP_HEADERS"`
	CA       string `toml:"ca" scope:"node" is:"path" help:"PEM file with the CA of the OpenTelemetry collector's certificate, trusted in addition to the system's CAs"`
}

// ParseHeaders returns the headers for the collector. Its errors do not quote the setting, which is secret.
func (m *ClientMetrics) ParseHeaders() (http.Header, error) {
	headers := http.Header{}
	for i, pair := range strings.Split(clean(m.Headers), ",") {
		if trim(pair) == "" {
			continue
		}
		name, encoded, found := strings.Cut(pair, "=")
		if name = trim(name); !found || !httpguts.ValidHeaderFieldName(name) {
			return nil, fmt.Errorf("entry %d is not NAME=VALUE; write a comma in a value as %%2C", i+1)
		}
		value, err := url.PathUnescape(trim(encoded))
		if err != nil || !httpguts.ValidHeaderFieldValue(value) {
			return nil, fmt.Errorf("entry %d has a control character or a wrong escape; write %% as %%25", i+1)
		}
		headers.Add(name, value)
	}
	return headers, nil
}

func (v validator) clientMetrics(m *ClientMetrics) {
	if _, err := m.ParseHeaders(); err != nil {
		v.found.add("", "client_metrics.headers", err.Error())
	}
	switch address, err := url.Parse(m.Endpoint); {
	case *m == ClientMetrics{}:
	case m.Endpoint == "":
		v.found.add("", "client_metrics.endpoint", "is missing; headers and ca have no use without it")
	case err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https":
		v.found.add("", "client_metrics.endpoint", "is no URL like http://collector:4318")
	case address.Scheme == "http" && m.CA != "":
		v.found.add("", "client_metrics.ca", "has no use with an endpoint that begins with http://")
	}
}
