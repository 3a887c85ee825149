package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// object is something of Kubernetes, as Helm writes it.
type object map[string]any

// at returns what is at a path of keys, such as "spec.template"; a number leads into a list.
func (o object) at(path string) any {
	var found any = map[string]any(o)
	for key := range strings.SplitSeq(path, ".") {
		switch inside := found.(type) {
		case map[string]any:
			found = inside[key]
		case []any:
			var i int
			if _, err := fmt.Sscan(key, &i); err != nil || i >= len(inside) {
				return nil
			}
			found = inside[i]
		default:
			return nil
		}
	}
	return found
}

var chartDir = filepath.Join(root, "packaging", "helm", "chronik")

// render returns what Helm would install as the release "orders", by kind and name, or what it says against it.
func render(t *testing.T, flags ...string) (objects map[string]object, refusal string) {
	t.Helper()
	return renderChart(t, chartDir, flags...)
}

// offline is the flag with which Helm's lookup finds nothing, as in a tool that only renders templates.
const offline = "--dry-run=client"

// renderChart is render for any chart. Unless a flag says otherwise, Helm finds an empty Kubernetes.
func renderChart(t *testing.T, chart string, flags ...string) (objects map[string]object, refusal string) {
	t.Helper()
	helm, err := exec.LookPath("helm")
	if err != nil {
		t.Skip("there is no helm; packaging/check.sh installs it")
	}
	if !slices.ContainsFunc(flags, func(flag string) bool { return strings.HasPrefix(flag, "--dry-run") }) {
		flags = append(existing(t), flags...)
	}
	var said bytes.Buffer
	command := exec.Command(helm, append([]string{"template", "orders", chart, "--namespace", "shop"}, flags...)...)
	command.Stderr = &said
	text, err := command.Output()
	if err != nil {
		return nil, said.String()
	}
	objects = map[string]object{}
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var read map[string]any
		if err := decoder.Decode(&read); errors.Is(err, io.EOF) {
			return objects, ""
		} else if err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		one := object(read)
		objects[fmt.Sprint(one["kind"], " ", one.at("metadata.name"))] = one
	}
}

// nodes returns the StatefulSet of a release that has to be possible.
func nodes(t *testing.T, flags ...string) object {
	t.Helper()
	objects, refusal := render(t, flags...)
	if refusal != "" {
		t.Fatalf("%q: %s", flags, refusal)
	}
	return objects["StatefulSet orders"]
}

func settings(text string) string { return "--set-json=settings=" + fmt.Sprintf("%q", text) }

const container = "spec.template.spec.containers.0."

// Whoever breaks into a node finds nothing to write to but its data, and no rights.
func TestNodesOnKubernetesHaveNoRights(t *testing.T) {
	set := nodes(t)
	for path, want := range map[string]any{
		"spec.template.spec.securityContext.runAsNonRoot":        true,
		"spec.template.spec.securityContext.runAsUser":           user,
		"spec.template.spec.automountServiceAccountToken":        false,
		container + "securityContext.readOnlyRootFilesystem":     true,
		container + "securityContext.allowPrivilegeEscalation":   false,
		container + "securityContext.capabilities.drop.0":        "ALL",
		"spec.template.spec.securityContext.seccompProfile.type": "RuntimeDefault",
	} {
		if got := set.at(path); got != want {
			t.Errorf("%s: got %v, want %v", path, got, want)
		}
	}
}

// What cannot work is refused by Helm, with the reason, and not by the first node that is restarted for it.
func TestValuesThatCannotWorkTogetherAreRefused(t *testing.T) {
	for _, one := range []struct {
		want  string
		flags []string
	}{
		{"expected value", []string{settings("log.retention_time =")}},
		{"peers comes from the chart", []string{settings("[[peers]]\nid = 1")}},
		{"data_dir comes from the chart", []string{settings(`data_dir = "/var/lib/chronik"`)}},
		{"bind.metrics comes from the chart", []string{settings("[bind]\nmetrics = 'off'")}},
		{"give [[listeners]] others", []string{settings("bind.kafka = ':9093'")}},
		{"no client reaches a listener", []string{settings("bind.kafka = '127.0.0.1:9092'")}},
		{"replication_factor is 3, but replicas is 1", []string{"--set=nodes=1", settings("replication_factor = 3")}},
		{
			"groups.offsets_replication_factor is 5, but replicas is 3",
			[]string{settings("[groups]\noffsets_replication_factor = 5")},
		},
		{"one address for all nodes", []string{settings("advertise.kafka = 'kafka.example'")}},
		{
			"one address for all nodes",
			[]string{settings("[[listeners]]\nname = 'a'\nbind = ':9094'\nadvertise = 'kafka.example'")},
		},
		{"secrets.files has to name the Secret", []string{settings("admin.tls.cert = '/secrets/tls.crt'")}},
		{"registry.enabled is true", []string{"--set=registry.enabled=true", settings("registry.bind = 'off'")}},
		{"nods", []string{"--set=nods=5"}},
		{"/nodes", []string{"--set=nodes=0"}},
		{"/storage/size", []string{"--set-string=storage.size=20"}},
		{"/storage/size", []string{"--set=storage.size=20i"}},
		{"/image/repository", []string{"--set=image.repository=registry.example/chronik:1.0"}},
	} {
		if _, refusal := render(t, one.flags...); !strings.Contains(refusal, one.want) {
			t.Errorf("%q: got %q, want it to say %q", one.flags, refusal, one.want)
		}
	}
}

// Each listener that is reachable has its port on both Services, and no port leads nowhere. All may use it, but only
// nodes the one for nodes.
func TestServicesLeadToTheListeners(t *testing.T) {
	const listener = "[[listeners]]\nname = 'other'\nbind = '0.0.0.0:%s'\n"
	const local = "[[listeners]]\nname = 'here'\nbind = '127.0.0.1:9095'\n"
	for _, one := range []struct {
		settings string
		want     []int
	}{
		{"", []int{9092}},
		{"bind.kafka = '0.0.0.0'\n", []int{9092}},
		{fmt.Sprintf(listener, "9092"), []int{9092}},
		{fmt.Sprintf(listener, "9094") + local, []int{9094}},
		{"bind.kafka = ':9092'\n" + fmt.Sprintf(listener, "9094"), []int{9092, 9094}},
		{"bind.kafka = 'off'\n" + fmt.Sprintf(listener, "9094"), []int{9094}},
	} {
		objects, refusal := render(t, settings(one.settings))
		if refusal != "" {
			t.Fatalf("%s: %s", one.settings, refusal)
		}
		for name, others := range map[string]int{"Service orders": 0, "Service orders-nodes": 2} {
			ports, _ := objects[name].at("spec.ports").([]any)
			var got []int
			for _, port := range ports[:len(ports)-others] {
				got = append(got, port.(map[string]any)["port"].(int))
			}
			if !reflect.DeepEqual(got, one.want) {
				t.Errorf("%s, %s: got ports %v, want %v", one.settings, name, got, one.want)
			}
		}
		policy := objects["NetworkPolicy orders"]
		open, _ := policy.at("spec.ingress.1.ports").([]any)
		if len(open) != 1+len(one.want) || policy.at("spec.ingress.0.ports.0.port") != "raft" ||
			policy.at("spec.ingress.0.from.0.podSelector") == nil {
			t.Errorf("%s: got %v, want all to reach the listeners, and nodes alone the port for nodes", one.settings, policy)
		}
	}
}

// "helm upgrade --reuse-values" brings the values of the chart before, which may lack some that this one has.
func TestAnUpgradeMayLackValues(t *testing.T) {
	for _, value := range []string{
		"settings", "secrets", "secrets.settings", "secrets.files", "resources", "image.tag", "image.pullSecrets",
		"storage.class", "secrets.peer", "external", "serviceAccount", "env", "podLabels", "tolerations", "zones",
		"nameOverride", "fullnameOverride", "useGlobals", "extraVolumes", "extraVolumeMounts", "podSecurityContext",
		"securityContext", "serviceMonitor",
	} {
		if got := nodes(t, "--set="+value+"=null").at("spec.replicas"); got != 3 {
			t.Errorf("without %s: got %v nodes, want 3", value, got)
		}
	}
}

// Kubernetes refuses an upgrade that changes one of these, so they stay as they were in the first release, whatever
// the values are.
func TestAnUpgradeChangesNothingThatKubernetesKeeps(t *testing.T) {
	set := nodes(t, "--set=nodes=5,secrets.settings=passwords,image.tag=2.0.0", settings("[log]\nretention_time = '3d'"))
	for path, want := range map[string]any{
		"spec.serviceName":         "orders-nodes",
		"spec.podManagementPolicy": "Parallel",
		"spec.selector": map[string]any{"matchLabels": map[string]any{
			"app.kubernetes.io/name": "chronik", "app.kubernetes.io/instance": "orders",
		}},
		"spec.volumeClaimTemplates": []any{map[string]any{
			"metadata": map[string]any{"name": "data"},
			"spec": map[string]any{
				"accessModes": []any{"ReadWriteOnce"},
				"resources":   map[string]any{"requests": map[string]any{"storage": "20Gi"}},
			},
		}},
	} {
		if got := set.at(path); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, want %v", path, got, want)
		}
	}
}

// A node keeps its number, its name and its place in the list when others are added behind it.
func TestMoreNodesLeaveTheOthersAsTheyAre(t *testing.T) {
	list := func(count string) string {
		objects, refusal := render(t, "--set=nodes="+count)
		if refusal != "" {
			t.Fatal(refusal)
		}
		return strings.TrimSpace(fmt.Sprint(objects["ConfigMap orders"].at("data")))
	}
	three, four := strings.TrimSuffix(list("3"), "]"), list("4")
	if !strings.HasPrefix(four, strings.TrimSpace(three)) || !strings.Contains(four, "orders-4.orders-nodes.shop.svc:5001") {
		t.Errorf("got\n%s\nfor three nodes and\n%s\nfor four", three, four)
	}
}
