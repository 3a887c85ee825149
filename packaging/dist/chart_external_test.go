package main

import (
	"strings"
	"testing"
)

const (
	openExternal  = "bind.kafka = ':9092'\n[[listeners]]\nname = 'external'\nbind = ':9094'\n"
	scramExternal = "admin.public_metrics = true\n" + openExternal + "sasl = ['SCRAM-SHA-512']\n"
)

// variable returns the value of an environment variable in a StatefulSet, or nil.
func (o object) variable(name string) any {
	for _, entry := range o.at(container + "env").([]any) {
		if entry := entry.(map[string]any); entry["name"] == name {
			return entry["value"]
		}
	}
	return nil
}

// expect compares the values at some paths.
func (o object) expect(t *testing.T, values map[string]any) {
	t.Helper()
	for path, want := range values {
		if got := o.at(path); got != want {
			t.Errorf("%v %s: got %v, want %v", o["kind"], path, got, want)
		}
	}
}

func TestEachNodeAdvertisesItsOwnService(t *testing.T) {
	for _, c := range []struct {
		external, advertised string
		second               map[string]any // of the Service of node 2
	}{
		{
			`{"type": "LoadBalancer", "host": "k{id}.example", "annotations": {"dns": "k{id}"}, "sourceRanges": ["192.0.2.0/24"]}`,
			"1=k1.example:9094,2=k2.example:9094,3=k3.example:9094",
			map[string]any{
				"spec.type": "LoadBalancer", "spec.ports.0.port": 9094, "spec.externalTrafficPolicy": "Local",
				"metadata.annotations.dns": "k2", "spec.loadBalancerSourceRanges.0": "192.0.2.0/24",
			},
		},
		{
			`{"type": "LoadBalancer", "host": "k{id}.example", "annotations": {"a": "all", "b": "all"},
			  "nodes": {"2": {"host": "2001:db8::2", "port": 443, "annotations": {"a": "own"}}}}`,
			"1=k1.example:9094,2=[2001:db8::2]:443,3=k3.example:9094",
			map[string]any{"spec.ports.0.port": 443, "metadata.annotations.a": "own", "metadata.annotations.b": "all"},
		},
		{
			`{"type": "NodePort", "listener": null, "firstNodePort": null, "nodes": null, "host": null}`, // as with --reuse-values
			"1=[$(HOST_IP)]:30001,2=[$(HOST_IP)]:30002,3=[$(HOST_IP)]:30003",
			map[string]any{"spec.type": "NodePort", "spec.ports.0.nodePort": 30002, "spec.externalTrafficPolicy": "Local"},
		},
		{
			`{"type": "NodePort", "host": "k.example", "firstNodePort": 31099}`,
			"1=k.example:31099,2=k.example:31100,3=k.example:31101",
			map[string]any{"spec.ports.0.nodePort": 31100, "spec.externalTrafficPolicy": "Cluster"},
		},
	} {
		objects, refusal := render(t, settings(scramExternal), "--set-json=external="+c.external)
		if refusal != "" {
			t.Fatalf("%s: %s", c.external, refusal)
		}
		got, _ := objects["StatefulSet orders"].variable("CHRONIK_LISTENERS_EXTERNAL_ADVERTISE").(string)
		if !strings.HasPrefix(got, c.advertised+",") || objects["Service orders-4-ext"] != nil {
			t.Errorf("got %v, want %s", got, c.advertised)
		}
		service := objects["Service orders-2-ext"]
		service.expect(t, c.second)
		service.expect(t, map[string]any{"spec.ports.0.targetPort": "kafka-9094", "spec.ports.1": nil})
		if selector, _ := service.at("spec.selector").(map[string]any); selector["statefulset.kubernetes.io/pod-name"] != "orders-2" {
			t.Errorf("got the selector %v", selector)
		}
	}
}

func TestExternalAccessThatIsOpenOrCannotWorkIsRefused(t *testing.T) {
	for _, c := range []struct{ want, settings, values string }{
		{"no [[listeners]] with the name", "", ""},
		{"has no authentication", openExternal, ""},
		{"in clear text", strings.Replace(scramExternal, "['SCRAM-SHA-512']", "'plain'", 1), ""},
		{"", openExternal, "external.allowInsecure=true"},
		{"on all addresses", strings.Replace(scramExternal, ":9094", "127.0.0.1:9094", 1), ""},
		{"need a listener too", strings.Replace(scramExternal, "bind.kafka = ':9092'", "", 1), ""},
		{"node 1 needs the name", scramExternal, "external.type=LoadBalancer"},
		{"both have k.example:9094", scramExternal, "external.type=LoadBalancer,external.host=k.example"},
		{"both have port 30001", scramExternal, "external.nodes.2.port=30001"},
		{"only with a LoadBalancer", scramExternal, "external.sourceRanges={192.0.2.0/24}"},
		{"/external/host", scramExternal, "external.host=k.example:9094"},
	} {
		_, refusal := render(t, settings(c.settings), "--set=external.type=NodePort,"+c.values)
		if !strings.Contains(refusal, c.want) || c.want == "" && refusal != "" {
			t.Errorf("%s with %q: got %q, want %q", c.values, c.settings, refusal, c.want)
		}
	}
}
