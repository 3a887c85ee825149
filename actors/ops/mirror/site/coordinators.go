package site

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/protocol"
)

// probePrefix begins the names of the groups for which ListAll asks. They are never created.
const probePrefix = "chronik-mirror-probe-"

// assumedPartitions stands for the partitions of an offsets topic that the user may not describe. Its probes
// also reach all partitions if their number divides it, as Kafka's default of 50 does.
const assumedPartitions = 100

// ListAll is List for all brokers, and fails unless each group coordinator answers on the same broker before
// and after. Metadata does not show that: it may name a leader that has stepped down, or whose coordinator
// has not started. Asking for a coordinator creates the offsets topic, so if that topic is hidden, ListAll
// asks only a source that is known to have groups.
func (s Source) ListAll(hasGroups bool, found Groups) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		s.Survey(c, []string{image.OffsetsTopic}, false, func(c *kit.Context, survey *Survey, err error) {
			if err != nil {
				done(c, err)
				return
			}
			partitions := survey.Coordinators.Partitions
			if survey.Coordinators.Hidden && hasGroups {
				partitions = assumedPartitions
			}
			before, after := probeGroups(partitions), probeGroups(partitions)
			list := func(c *kit.Context, done steps.Done) { s.List(withCoordinators(survey, before), found)(c, done) }
			steps.InOrder(s.probe(before), list, s.probe(after))(c, func(c *kit.Context, err error) {
				done(c, cmp.Or(err, survey.Coordinators.Err, checkProbes(before, after)))
			})
		})
	}
}

// probeGroups returns a group for each partition of the offsets topic, by Kafka's hash.
func probeGroups(partitions int) []*Group {
	probes := make([]*Group, partitions)
	for n, missing := 0, partitions; missing > 0; n++ {
		name := probePrefix + strconv.Itoa(n)
		if index := coordinatorkit.PartitionOf(name, int32(partitions)); probes[index] == nil {
			probes[index], missing = &Group{Name: name}, missing-1
		}
	}
	return probes
}

// probe returns the step that fills in the coordinator or the error of each group. It never fails.
func (s Source) probe(probes []*Group) steps.Step {
	byName := Groups{}
	for _, probe := range probes {
		byName[probe.Name] = probe
	}
	return steps.InOrder(steps.Each(probes, Parallel, s.Find),
		func(c *kit.Context, done steps.Done) { s.Fetch(byName, false, nil)(c, done) })
}

// withCoordinators returns the brokers of a survey and those that have answered a probe since.
func withCoordinators(survey *Survey, probes []*Group) []string {
	brokers := slices.Clone(survey.Brokers)
	for _, probe := range probes {
		if probe.Err == nil && !slices.Contains(brokers, probe.coordinator) {
			brokers = append(brokers, probe.coordinator)
		}
	}
	return brokers
}

// checkProbes passes over the refusals of a user who may describe only some groups.
func checkProbes(before, after []*Group) error {
	for index, probe := range before {
		switch err := cmp.Or(probe.Err, after[index].Err); {
		case protocol.CodeOf(err) == protocol.GroupAuthorizationFailed:
		case err != nil:
			return fmt.Errorf("the coordinator of %s-%d at the source: %w", image.OffsetsTopic, index, err)
		case probe.coordinator != after[index].coordinator:
			return fmt.Errorf("the coordinator of %s-%d at the source has moved", image.OffsetsTopic, index)
		}
	}
	return nil
}
