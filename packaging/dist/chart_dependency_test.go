package main

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

// parent returns a chart that has the given entries of dependencies. It defines each template of the chart,
// without the prefix, as one that fails.
func parent(t *testing.T, dependencies string) string {
	t.Helper()
	dir, definitions := t.TempDir(), ""
	helpers, _ := filepath.Glob(filepath.Join(chartDir, "templates", "*")) // The pattern is valid.
	for _, path := range helpers {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`define "(?:chronik\.)?(.*?)"`).FindAllSubmatch(text, -1) {
			definitions += fmt.Sprintf(`{{ define %q }}{{ fail "a template of the parent is used" }}{{ end }}`, match[1])
		}
	}
	for _, err := range []error{
		os.CopyFS(filepath.Join(dir, "charts", "chronik"), os.DirFS(chartDir)),
		os.Mkdir(filepath.Join(dir, "templates"), 0o700),
		os.WriteFile(filepath.Join(dir, "templates", "_helpers.tpl"), []byte(definitions), 0o600),
		os.WriteFile(filepath.Join(dir, "Chart.yaml"),
			[]byte("apiVersion: v2\nname: app\nversion: 1.0.0\ndependencies: ["+dependencies+"]"), 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// objectsOf returns the objects of a release that has to be possible.
func objectsOf(t *testing.T, chart string, flags ...string) map[string]object {
	t.Helper()
	objects, refusal := renderChart(t, chart, flags...)
	if refusal != "" {
		t.Fatalf("%q: %s", flags, refusal)
	}
	delete(objects, "<nil> <nil>") // A chart without objects has one empty document.
	return objects
}

const dependency = `{name: chronik, version: ">=0-0", `

// everything returns the flags that turn on each kind of object, for values that begin with prefix.
func everything(prefix string) []string {
	return []string{
		fmt.Sprintf("--set=%ssecrets.values.KEY=a,%[1]sserviceMonitor.enabled=true,%[1]sexternal.type=NodePort", prefix),
		fmt.Sprintf("--set-json=%ssettings=%q", prefix, scramExternal),
	}
}

func TestADependencyHasTheObjectsOfTheChartAlone(t *testing.T) {
	app := parent(t, dependency+"condition: chronik.enabled}")
	globals := "--set=chronik.enabled=true,global.imageRegistry=mirror.example,global.storageClass=slow"
	got, want := objectsOf(t, app, append(everything("chronik."), globals)...), objectsOf(t, chartDir, everything("")...)
	got["Secret orders-peers"]["data"] = want["Secret orders-peers"]["data"] // It is random.
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for _, chart := range []string{app, parent(t, dependency+"}")} {
		if objects := objectsOf(t, chart, append(everything("chronik."), "--set=chronik.enabled=false")...); len(objects) > 0 {
			t.Errorf("got %v from a chart that is not enabled", objects)
		}
	}
}

func TestOverridesReplaceTheNameOfTheReleaseEverywhere(t *testing.T) {
	for flag, name := range map[string]string{"fullnameOverride=broker": "broker", "nameOverride=bus": "orders-bus"} {
		objects := objectsOf(t, chartDir, append(everything(""), "--set="+flag)...)
		rest := regexp.MustCompile(`app.kubernetes.io/instance:orders|`+name).ReplaceAllString(fmt.Sprint(objects), "")
		if objects["StatefulSet "+name] == nil || strings.Contains(rest, "orders") {
			t.Errorf("%s: got %v", flag, objects)
		}
	}
}

func TestTwoClustersOfOneReleaseSelectTheirOwnPods(t *testing.T) {
	app := parent(t, dependency+"alias: first}, "+dependency+"alias: second}")
	objects := objectsOf(t, app, "--set=second.fullnameOverride=audit")
	for name, want := range map[string]string{"orders": "chronik", "audit": "second"} {
		selector := map[string]any{"app.kubernetes.io/name": want, "app.kubernetes.io/instance": "orders"}
		if got := objects["Service "+name].at("spec.selector"); !reflect.DeepEqual(got, selector) {
			t.Errorf("%s: got %v, want %v", name, got, selector)
		}
	}
}

func TestNamesThatCannotWorkAreRefused(t *testing.T) {
	running := append(existing(t, nodes(t)), "--is-upgrade", "--set=fullnameOverride=broker")
	for want, flags := range map[string][]string{
		"replaced by an empty one": running, "/fullnameOverride": {"--set=fullnameOverride=My.Broker"},
		"more than 52": {"--set=nameOverride=" + strings.Repeat("a", 46)},
	} {
		if _, refusal := render(t, flags...); !strings.Contains(refusal, want) {
			t.Errorf("%q: got %q, want it to say %q", flags, refusal, want)
		}
	}
}

func TestADependencyTakesGlobalsContextsAndVolumes(t *testing.T) {
	values := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(values, []byte(`
global: {imageRegistry: mirror.example/, imagePullSecrets: [a, {name: b}], defaultStorageClass: fast}
chronik:
  useGlobals: true
  image: {repository: "registry.example:5000/team/chronik", tag: 9.0.0}
  replicas: 3
  podSecurityContext: {runAsUser: "", runAsGroup: null, fsGroup: 0}
  securityContext: {readOnlyRootFilesystem: false, capabilities: {add: [NET_BIND_SERVICE]}}
  settings: admin.tls.cert = "/secrets/keys.p12"
  extraVolumes: [{name: keys, secret: {secretName: k}}, {name: backups, persistentVolumeClaim: {claimName: b}}]
  extraVolumeMounts: [{name: keys, mountPath: /secrets}, {name: backups, mountPath: /backups}]
`), 0o600); err != nil {
		t.Fatal(err)
	}
	const pod = "spec.template.spec."
	objects := objectsOf(t, parent(t, dependency+"}"), "--values", values)
	for _, name := range []string{"StatefulSet orders", "Job orders-scale"} {
		objects[name].expect(t, map[string]any{
			container + "image": "mirror.example/team/chronik:9.0.0", pod + "imagePullSecrets.1.name": "b",
			pod + "securityContext.runAsUser": nil, pod + "securityContext.runAsGroup": nil,
			pod + "securityContext.fsGroup": 0, pod + "securityContext.runAsNonRoot": true,
			container + "securityContext.readOnlyRootFilesystem": false, container + "securityContext.capabilities.drop.0": "ALL",
			container + "securityContext.capabilities.add.0": "NET_BIND_SERVICE",
		})
	}
	objects["StatefulSet orders"].expect(t, map[string]any{
		"spec.volumeClaimTemplates.0.spec.storageClassName": "fast", pod + "volumes.2.secret.optional": nil,
		pod + "volumes.3.name": "backups", container + "volumeMounts.3.mountPath": "/backups",
	})
	objects["Job orders-scale"].expect(t, map[string]any{
		pod + "volumes.1.secret.optional": true, container + "volumeMounts.1.mountPath": "/secrets",
		pod + "volumes.2": nil, container + "volumeMounts.2": nil,
	})
}

func TestTheServiceMonitorScrapesBothRoutesOfEachNodeOnce(t *testing.T) {
	if objectsOf(t, chartDir)["ServiceMonitor orders"] != nil {
		t.Error("a ServiceMonitor is the default, but it needs the Prometheus Operator")
	}
	objects := objectsOf(t, chartDir, append(everything(""), "--set=serviceMonitor.labels.release=stack")...)
	objects["ServiceMonitor orders"].expect(t, map[string]any{
		"metadata.labels.release": "stack", "spec.endpoints.0.scheme": nil, "spec.endpoints.0.interval": nil,
		"spec.endpoints.0.path": "/metrics", "spec.endpoints.0.relabelings.0.replacement": "chronik",
		"spec.endpoints.1.path": "/metrics/kafka", "spec.endpoints.1.metricRelabelings.0.replacement": "shop/orders",
	})
	for name, service := range objects {
		hasPort := strings.Contains(fmt.Sprint(service.at("spec.ports")), "name:http")
		if hasPort != (name == "Service orders-nodes") {
			t.Errorf("%s has the port http: %v", name, hasPort)
		}
	}
	objectsOf(t, chartDir, "--values", filepath.Join(chartDir, "values-production.yaml"),
		"--set=serviceMonitor.enabled=true,serviceMonitor.basicAuth.password.name=login")["ServiceMonitor orders"].
		expect(t, map[string]any{
			"spec.endpoints.1.scheme": "https", "spec.endpoints.1.basicAuth.password.name": "login",
			"spec.endpoints.1.tlsConfig.serverName": "orders-1.orders-nodes.shop.svc",
		})
}
