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
	for _, one := range []struct{ file, pattern string }{
		{"linux/chronik.service", `(?m)^TimeoutStopSec=(\S+)$`},
		{"compose/one-node.yaml", `stop_grace_period: (\S+)`},
		{"compose/three-nodes.yaml", `stop_grace_period: (\S+)`},
		// The chart adds this time to that of the preStop hook.
		{"helm/chronik/templates/nodes.yaml", `terminationGracePeriodSeconds: \{\{ add \$stopWait (\d+)`},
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
		if err != nil || given < drain+10*time.Second {
			t.Errorf("%s gives %s to stop, and a node takes up to %s", one.file, found[1], drain)
		}
	}
}
