package main

import (
	"fmt"
	"strings"
	"testing"
)

const nodeContainer = "spec.template.spec.containers.0."

func TestEveryImageGetsTheSameProbes(t *testing.T) {
	for _, tag := range []string{"", "nightly"} {
		set := nodes(t, "--set-string=image.tag="+tag)
		for path, command := range map[string]string{
			"startupProbe": "cluster live", "livenessProbe": "cluster live", "lifecycle.preStop": "cluster can-stop",
		} {
			if got := fmt.Sprint(set.at(nodeContainer + path)); !strings.Contains(got, command) {
				t.Errorf("tag %q: %s is %s", tag, path, got)
			}
		}
		probe := func(field string) int { return set.at(nodeContainer + "livenessProbe." + field).(int) }
		if seconds := (probe("failureThreshold") - 1) * probe("periodSeconds"); seconds < 90 {
			t.Errorf("tag %q: a pause of %d s restarts a node", tag, seconds)
		}
	}
}

func TestAPodOutlastsItsWaitForTheOthers(t *testing.T) {
	for value, seconds := range map[string]int{"null": 3600, "2592000": 2592000} {
		set := nodes(t, "--set-json=stopWaitSeconds="+value)
		hook := fmt.Sprint(set.at(nodeContainer + "lifecycle.preStop"))
		grace := set.at("spec.template.spec.terminationGracePeriodSeconds")
		if !strings.Contains(hook, fmt.Sprintf("--wait %ds", seconds)) || grace != seconds+60 {
			t.Errorf("stopWaitSeconds %s: got %s and a grace period of %v", value, hook, grace)
		}
	}
}
