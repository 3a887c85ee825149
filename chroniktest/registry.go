package chroniktest

import (
	"net/http"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"
)

// SchemaRegistry turns on the schema registry of every node. See Broker.RegistryClient and
// Broker.RegistryURLs.
func SchemaRegistry() Option { return func(p *plan) { p.registry = true } }

// RegistryURLs returns the URL of the schema registry of every node that has one, in the order of their ids.
// The URLs stay the same across Restart. Without the option TCP, only HTTPClient and Dial can reach them.
func (b *Broker) RegistryURLs() (urls []string) {
	for _, one := range b.nodes {
		if one.registryURL != "" {
			urls = append(urls, one.registryURL)
		}
	}
	return urls
}

// HTTPClient returns a client that can reach RegistryURLs. Its connections are closed when the test t ends.
func (b *Broker) HTTPClient(t testing.TB) *http.Client {
	transport := &http.Transport{DialContext: b.Dial}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// RegistryClient returns a franz-go client of the schema registry, which tries the nodes in order. options
// can override its defaults. It calls t.Fatalf if no node has a registry.
func (b *Broker) RegistryClient(t testing.TB, options ...sr.ClientOpt) *sr.Client {
	t.Helper()
	urls := b.RegistryURLs()
	if len(urls) == 0 {
		t.Fatalf("chroniktest: the schema registry is off; start the broker with the option SchemaRegistry")
	}
	defaults := []sr.ClientOpt{sr.URLs(urls...), sr.HTTPClient(b.HTTPClient(t))}
	client, err := sr.NewClient(append(defaults, options...)...)
	if err != nil {
		t.Fatalf("chroniktest: make a client of the schema registry: %v", err)
	}
	return client
}
