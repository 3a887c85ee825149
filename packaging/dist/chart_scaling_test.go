package main

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
)

// rendered returns the objects of a release that has to be possible.
func rendered(t *testing.T, flags ...string) map[string]object {
	t.Helper()
	objects, refusal := render(t, flags...)
	if refusal != "" {
		t.Fatalf("%q: %s", flags, refusal)
	}
	return objects
}

// upgraded renders the upgrade of a release whose pods are ready. Helm also finds the other objects.
func upgraded(t *testing.T, release map[string]object, values string, others ...object) map[string]object {
	t.Helper()
	set := maps.Clone(release["StatefulSet orders"])
	set["status"] = object{"readyReplicas": set.at("spec.replicas")}
	found := []object{set, release["ConfigMap orders"], release["Secret orders-peers"]}
	flags := existing(t, append(slices.DeleteFunc(found, func(o object) bool { return o == nil }), others...)...)
	return rendered(t, append(flags, "--is-upgrade", "--set="+values)...)
}

func samePods(a, b map[string]object) bool {
	return reflect.DeepEqual(a["StatefulSet orders"].at("spec.template"), b["StatefulSet orders"].at("spec.template"))
}

func TestScalingRestartsPodsOnlyBelowThreeNodes(t *testing.T) {
	for _, flags := range [][]string{
		{"--values=" + root + "/packaging/helm/chronik/values-production.yaml"},
		{settings(scramExternal), "--set=external.type=NodePort,nodes=1"},
	} {
		five := rendered(t, append(flags, "--set=replicas=5")...)
		five["StatefulSet orders"].expect(t, map[string]any{"spec.replicas": 5})
		five["Job orders-scale"].expect(t, map[string]any{container + "args.2": "5"})
		if !samePods(rendered(t, flags...), five) {
			t.Errorf("%q: more nodes restart the others", flags)
		}
	}
	five := rendered(t, "--set=replicas=5")
	one := upgraded(t, five, "replicas=1")
	got := []bool{
		samePods(five, upgraded(t, five, "replicas=3")), samePods(five, one),
		samePods(one, upgraded(t, one, "replicas=3")), samePods(five, rendered(t, settings("log_level = 'warn'"))),
	}
	if want := []bool{true, false, true, false}; !slices.Equal(got, want) {
		t.Errorf("the pods stay from 5 to 3, 5 to 1, 1 to 3, and with other settings: got %v, want %v", got, want)
	}
}

func TestTheHookRunsWheneverTheNodesMayDiffer(t *testing.T) {
	const always = "pre-rollback,pre-upgrade"
	three := rendered(t)
	for what, c := range map[string]struct {
		release map[string]object
		want    string
	}{
		"without lookup":  {rendered(t, offline, "--set=secrets.peer=p"), always},
		"another number":  {upgraded(t, three, "nodes=4,image.tag=v9"), always},
		"the same number": {upgraded(t, three, "replicas=3"), "pre-rollback"},
		"a remaining Job": {upgraded(t, three, "replicas=3", three["Job orders-scale"]), always},
		"unready pods":    {upgraded(t, three, "replicas=3", three["StatefulSet orders"]), always},
	} {
		annotations, _ := c.release["Job orders-scale"].at("metadata.annotations").(map[string]any)
		if got := annotations["helm.sh/hook"]; got != c.want {
			t.Errorf("%s: got %v, want %s", what, got, c.want)
		}
	}
	admitted := three["NetworkPolicy orders"].at("spec.ingress.0.from.1.podSelector.matchLabels")
	if got := three["Job orders-scale"].at("spec.template.metadata.labels"); !reflect.DeepEqual(got, admitted) {
		t.Errorf("the hook has the labels %v, and the Raft port admits %v", got, admitted)
	}
}

func TestEveryImageGetsTheHook(t *testing.T) {
	if rendered(t, "--set=image.tag=nightly,nodes=3")["Job orders-scale"] == nil {
		t.Error("a change of the value nodes would bypass the hook")
	}
}

func TestZonesAreForNewInstallationsAndOutliveUpgrades(t *testing.T) {
	const pod, fromNode = "spec.template.spec.", "--machine=$(MACHINE)"
	installed := rendered(t)
	for what, c := range map[string]struct {
		release       map[string]object
		flag, account any
	}{
		"installation":     {installed, fromNode, "orders"},
		"its upgrade":      {upgraded(t, installed, "zones=null"), fromNode, "orders"},
		"an older release": {rendered(t, "--is-upgrade"), nil, nil},
		"turned on":        {rendered(t, "--is-upgrade", "--set=zones.source=node,serviceAccount.name=a"), fromNode, "a"},
		"the pod's label":  {rendered(t, "--set=zones.source=pod"), "--zone=$(ZONE)", nil},
		"a rack":           {rendered(t, settings("rack = 'a'")), nil, nil},
	} {
		t.Run(what, func(t *testing.T) {
			set := c.release["StatefulSet orders"]
			set.expect(t, map[string]any{
				pod + "initContainers.0.args.4": c.flag, pod + "serviceAccountName": c.account,
				pod + "initContainers.0.args.2": set.variable("CHRONIK_KUBERNETES_ZONE_FILE"),
				container + "volumeMounts.2":    nil, // The node has its data and its configuration, and no token.
				fmt.Sprint(pod, "affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution.0.",
					"podAffinityTerm.topologyKey"): "topology.kubernetes.io/zone",
			})
			c.release["ClusterRoleBinding chronik:shop:orders"].expect(t, map[string]any{"subjects.0.name": c.account})
		})
	}
}
