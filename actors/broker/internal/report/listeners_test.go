package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

func TestStatusNamesListenersThatDifferBetweenNodes(t *testing.T) {
	for _, c := range []struct{ nodes, want []string }{
		{nodes: []string{"a:SSL b:PLAINTEXT", "B:PLAINTEXT a:SSL"}},
		{[]string{"a:SSL b:SSL", "a:SSL", "a:SSL"}, []string{"listener b is missing on nodes 2, 3"}},
		{[]string{"a:SSL", "b:SSL"}, []string{"listener a is missing on node 2", "listener b is missing on node 1"}},
		{[]string{"a:SSL", "a:SASL_SSL", "a:SSL"}, []string{"listener a uses SASL_SSL on node 2 and SSL on nodes 1, 3"}},
	} {
		var brokers []*image.Broker
		for i, listeners := range c.nodes {
			broker := &image.Broker{ID: int32(i + 1)}
			for listener := range strings.FieldsSeq(listeners) {
				name, security, _ := strings.Cut(listener, ":")
				broker.Endpoints = append(broker.Endpoints, image.Endpoint{Listener: name, SecurityProtocol: security})
			}
			brokers = append(brokers, broker)
		}
		if got := listenerProblems(brokers, func(int32, string) bool { return false }); !slices.EqualFunc(got, c.want, strings.HasPrefix) {
			t.Errorf("%q: got %q, want %q", c.nodes, got, c.want)
		}
	}
}
