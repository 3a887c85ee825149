package mirror

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/protocol"
)

// No broker lists the group, and the standby has never seen it.
func TestPromoteWaitsForTheGroupsOfAPartitionWithoutALeader(t *testing.T) {
	run(t, func(w *world) {
		a := w.start("a", 3, func(n *testcluster.Node) { n.Config.Groups.OffsetsReplication = 1 })
		b := w.start("b", 1)
		a.create("orders", 1)
		a.write("orders", "a", "b")
		b.follow(a)
		heal := b.cutFrom(a)
		a.commit("billing", "orders", 2)
		found := a.admin.FindGroupCoordinators(w.ctx, "billing")
		w.must(found.Error())
		coordinator := a.Nodes[found["billing"].NodeID-1]
		w.must(coordinator.Kill())
		heal()
		b.expectProblem(image.OffsetsTopic + "-0 has no leader")
		b.refuses("promote m --yes --timeout 20s", image.OffsetsTopic+"-0")
		w.must(coordinator.Start())
		b.mirror("promote m --yes")
		w.must(mentions(b.offsetOf("billing", "orders"), "2@"))
	})
}

func TestPromoteWaitsForACoordinatorThatOnlyTheMetadataNames(t *testing.T) {
	run(t, func(w *world) {
		var faults requestfault.Set
		a := w.start("a", 1, func(n *testcluster.Node) { n.RequestFaults = &faults })
		b := w.start("b", 1)
		a.create("orders", 1)
		a.write("orders", "a", "b")
		a.commit("billing", "orders", 2)
		b.follow(a)
		fail := func(code protocol.Code) {
			_, err := faults.Add(requestfault.Fault{
				Key: kmsg.FindCoordinator, Action: requestfault.Fail, Code: code, Times: -1,
			})
			w.must(err)
		}
		fail(protocol.CoordinatorNotAvailable)
		b.refuses("promote m --yes --timeout 20s", "the coordinator of "+image.OffsetsTopic+"-0")
		faults.Clear()
		fail(protocol.GroupAuthorizationFailed) // The mirror's user may describe only some groups.
		b.mirror("promote m --yes")
		groups, err := a.admin.ListGroups(w.ctx)
		w.must(err)
		w.must(same(groups.Groups(), "[billing]"))
	})
}

func TestAHiddenOffsetsTopicIsProbedOnlyIfItExists(t *testing.T) {
	for _, hasGroups := range []bool{false, true} {
		t.Run(fmt.Sprint(hasGroups), func(t *testing.T) {
			run(t, func(w *world) {
				var faults requestfault.Set
				a := w.start("a", 1, func(n *testcluster.Node) { n.RequestFaults = &faults })
				b := w.start("b", 1)
				a.create("orders", 1)
				if hasGroups {
					a.commit("billing", "orders", 0)
				}
				b.follow(a)
				for _, fault := range []requestfault.Fault{
					{Key: kmsg.Metadata, Topic: image.OffsetsTopic, Code: protocol.TopicAuthorizationFailed},
					{Key: kmsg.FindCoordinator, Code: protocol.CoordinatorNotAvailable},
				} {
					fault.Action, fault.Times = requestfault.Fail, -1
					_, err := faults.Add(fault)
					w.must(err)
				}
				if hasGroups {
					b.refuses("promote m --yes --timeout 20s", "the coordinator of "+image.OffsetsTopic+"-0")
				} else {
					b.mirror("promote m --yes")
				}
			})
		})
	}
}

func TestADryRunReportsOnlyAProblemThatLasts(t *testing.T) {
	run(t, func(w *world) {
		var faults requestfault.Set
		a := w.start("a", 1, func(n *testcluster.Node) { n.RequestFaults = &faults })
		b := w.start("b", 1)
		a.create("orders", 1)
		a.write("orders", "a", "b")
		a.commit("billing", "orders", 2)
		b.follow(a)
		_, err := faults.Add(requestfault.Fault{
			Key: kmsg.OffsetFetch, Action: requestfault.Fail, Code: protocol.CoordinatorLoadInProgress, Times: -1,
		})
		w.must(err)
		b.expectProblem("COORDINATOR_LOAD_IN_PROGRESS")
		b.refuses("promote m --dry-run", "a promotion would wait: the groups cannot be copied")

		// The first round of a restarted controller takes some seconds. Until its end the status has no problem.
		_, err = faults.Add(requestfault.Fault{
			Key: kmsg.ListGroups, Action: requestfault.Delay, Delay: 4 * time.Second, Times: -1,
		})
		w.must(err)
		b.kill()
		b.restart()
		time.Sleep(2 * time.Second)
		b.refuses("promote m --dry-run", "a promotion would wait: the groups cannot be copied")

		time.AfterFunc(time.Second, faults.Clear)
		w.must(mentions(b.mirror("promote m --dry-run"), "Nothing holds up the promotion"))
	})
}

func TestAddWarnsOfAHiddenOffsetsTopic(t *testing.T) {
	run(t, func(w *world) {
		const warning = "Warning: the source's user lacks Describe on the topic " + image.OffsetsTopic
		var faults requestfault.Set
		a := w.start("a", 1, func(n *testcluster.Node) { n.RequestFaults = &faults })
		b := w.start("b", 1)
		a.create("orders", 1)
		add := "add m --dry-run --from " + a.seeds()
		w.must(same(strings.Contains(b.mirror(add), warning), "false"))
		_, err := faults.Add(requestfault.Fault{
			Key: kmsg.Metadata, Topic: image.OffsetsTopic, Action: requestfault.Fail, Times: -1,
			Code: protocol.TopicAuthorizationFailed,
		})
		w.must(err)
		w.must(mentions(b.mirror(add), warning))
		w.must(same(strings.Contains(b.mirror(add+" --without groups"), warning), "false"))
	})
}
