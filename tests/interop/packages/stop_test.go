package packages

import (
	"regexp"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
)

// Whoever stops a node gives it longer than the node gives its last requests, or it is killed in the middle.
func TestNodesHaveTimeToStop(t *testing.T) {
	drain := config.Default().Limits.DrainTime
	for _, one := range []struct {
		file, pattern string
		before        time.Duration // what else the time is for
	}{
		{"linux/chronik.service", `(?m)^TimeoutStopSec=(\S+)$`, 0},
		{"compose/one-node.yaml", `stop_grace_period: (\S+)`, 0},
		{"compose/three-nodes.yaml", `stop_grace_period: (\S+)`, 0},
		{"helm/chronik/templates/nodes.yaml", `terminationGracePeriodSeconds: (\S+)`, time.Minute}, // preStop
	} {
		found := regexp.MustCompile(one.pattern).FindStringSubmatch(read(t, one.file))
		if found == nil {
			t.Errorf("%s does not say how long a node may take to stop", one.file)
			continue
		}
		given, err := time.ParseDuration(found[1])
		if err != nil {
			given, err = time.ParseDuration(found[1] + "s") // Kubernetes counts seconds
		}
		if err != nil || given < one.before+drain+10*time.Second {
			t.Errorf("%s gives %s to stop, and a node takes up to %s", one.file, found[1], one.before+drain)
		}
	}
}
