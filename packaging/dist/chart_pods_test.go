package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// discovery returns the documents, by path, from which Helm learns the kinds that a Kubernetes API has.
func discovery() map[string]any {
	resources := func(version string, kinds ...string) object {
		var list []object
		for _, kind := range kinds {
			list = append(list, object{"name": strings.ToLower(kind) + "s", "kind": kind, "namespaced": true})
		}
		return object{"groupVersion": version, "resources": list}
	}
	documents := map[string]any{
		"/version": object{"major": "1", "minor": "28", "gitVersion": "v1.28.0"},
		"/api":     object{"versions": []string{"v1"}}, "/api/v1": resources("v1", "Secret", "ConfigMap", "Service", "ServiceAccount"),
	}
	var groups []object
	for group, kind := range map[string]string{
		"apps": "StatefulSet", "policy": "PodDisruptionBudget", "networking.k8s.io": "NetworkPolicy",
		"batch": "Job", "rbac.authorization.k8s.io": "ClusterRole ClusterRoleBinding",
		"monitoring.coreos.com": "ServiceMonitor",
	} {
		groups = append(groups, object{"name": group, "versions": []object{{"groupVersion": group + "/v1", "version": "v1"}}})
		documents["/apis/"+group+"/v1"] = resources(group+"/v1", strings.Fields(kind)...)
	}
	documents["/apis"] = object{"groups": groups}
	return documents
}

// existing returns the flags with which Helm's lookup finds some objects, in a mock of the Kubernetes API.
func existing(t *testing.T, objects ...object) []string {
	answers := discovery()
	answers["/api/v1/namespaces/shop/configmaps"] = object{"apiVersion": "v1", "kind": "ConfigMapList", "items": []any{}}
	for _, one := range objects {
		path := fmt.Sprintf("/apis/%s/namespaces/shop/%ss/%s", one["apiVersion"], one["kind"], one.at("metadata.name"))
		answers[strings.ToLower(strings.Replace(path, "/apis/v1/", "/api/v1/", 1))] = one
	}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answers[r.URL.Path] == nil {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(answers[r.URL.Path])
	}))
	t.Cleanup(api.Close)
	t.Setenv("KUBECACHEDIR", t.TempDir())
	file := filepath.Join(t.TempDir(), "kubeconfig")
	text := fmt.Appendf(nil, "current-context: mock\ncontexts: [{name: mock, context: {cluster: mock}}]\n"+
		"clusters: [{name: mock, cluster: {server: %q}}]\n", api.URL)
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"--dry-run=server", "--disable-openapi-validation", "--kubeconfig=" + file, "--kube-apiserver=" + api.URL}
}

func stored(kind, name string, data object) object {
	return object{"apiVersion": "v1", "kind": kind, "metadata": map[string]any{"name": name}, "data": data}
}

func TestPodsRestartWhenASecretChanges(t *testing.T) {
	checksum := func(setting, file, values string) any {
		flags := existing(t, stored("Secret", "a", object{"key": setting}), stored("Secret", "b", object{"key": file}))
		return nodes(t, append(flags, "--set=secrets.settings=a,secrets.files=b,"+values)...).
			at("spec.template.metadata.annotations.checksum/secrets")
	}
	const old, changed, value = "b2xk", "bmV3", "secrets.values.KEY=old"
	first := checksum(old, old, value)
	if again := checksum(old, old, value); again != first {
		t.Errorf("got %v and %v for the same Secrets", first, again)
	}
	for what, got := range map[string]any{
		"settings": checksum(changed, old, value), "files": checksum(old, changed, value),
		"values": checksum(old, old, "secrets.values.KEY=new"),
	} {
		if got == first {
			t.Errorf("a change of secrets.%s restarts nothing", what)
		}
	}
	if got := checksum(old, old, "secrets.restartOnChange=false"); got != nil {
		t.Errorf("got %v without restartOnChange", got)
	}
}

func TestPodsGetTheLabelAndTheAccountOfAzureWorkloadIdentity(t *testing.T) {
	objects, refusal := render(t, `--set-string=serviceAccount.annotations.azure\.workload\.identity/client-id=id,`+
		`podLabels.azure\.workload\.identity/use=true`)
	if refusal != "" {
		t.Fatal(refusal)
	}
	objects["StatefulSet orders"].expect(t, map[string]any{"spec.template.spec.serviceAccountName": "orders"})
	for name, want := range map[string]string{
		"StatefulSet orders": `"azure.workload.identity/use":"true"`, "ServiceAccount orders": `"azure.workload.identity/client-id":"id"`,
	} {
		if text, err := json.Marshal(objects[name]); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %s: %s, %v", name, want, text, err)
		}
	}
}

func TestPodsGetTheirAccountSecretsAndPlacement(t *testing.T) {
	const pod = "spec.template.spec."
	nodes(t, "--set=zones.source=none,secrets.peer=p").expect(t, map[string]any{pod + "serviceAccountName": nil, container + "envFrom": nil})
	objects, refusal := render(t, "--set=serviceAccount.annotations.role=r,secrets.settings=a,secrets.values.KEY=old,"+
		"secrets.peer=p,tolerations[0].key=kafka,nodeSelector.disk=ssd,affinity.nodeAffinity.a=b,priorityClassName=high,"+
		"topologySpreadConstraints[0].topologyKey=zone,podLabels.team=t,podAnnotations.a=b,annotations.c=d")
	if refusal != "" {
		t.Fatal(refusal)
	}
	objects["ServiceAccount orders"].expect(t, map[string]any{"metadata.annotations.role": "r"})
	objects["Secret orders-values"].expect(t, map[string]any{"data.KEY": "b2xk"})
	objects["StatefulSet orders"].expect(t, map[string]any{
		pod + "serviceAccountName": "orders", pod + "tolerations.0.key": "kafka", pod + "nodeSelector.disk": "ssd",
		pod + "affinity.nodeAffinity.a": "b", pod + "priorityClassName": "high",
		pod + "topologySpreadConstraints.0.topologyKey": "zone", "spec.template.metadata.labels.team": "t",
		"spec.template.metadata.annotations.a": "b", "metadata.annotations.c": "d",
		container + "envFrom.0.secretRef.name": "a", container + "envFrom.1.secretRef.name": "orders-values",
	})
	objects, _ = render(t, "--set=serviceAccount.name=theirs")
	objects["StatefulSet orders"].expect(t, map[string]any{pod + "serviceAccountName": "theirs"})
	if objects["ServiceAccount theirs"] != nil {
		t.Error("an existing account is created again")
	}
}
