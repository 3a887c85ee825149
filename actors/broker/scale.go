package broker

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/raftactor/link/server"
)

// scaleTimeout bounds the work for one request, and is shorter than its sender waits.
const scaleTimeout = time.Second

// scaler answers the command kubernetes scale, on the goroutines of the peer listener. The command has the
// configuration of a node and no login. That gives it no new rights: whoever passes as a node can send any
// request to the controller.
type scaler struct {
	settings config.Kubernetes
	changer  changer
	plan     *reconciler.Latest
	audit    func(by admin.Caller, change any, err error)
}

func (a *Actor) scaler(c *kit.Context) *scaler {
	return &scaler{
		settings: a.options.Config.Kubernetes, plan: &a.report.plan, audit: a.auditChange(),
		changer: changer{system: a.system, metadata: c.Self().Child(nameMetadata), current: a.current},
	}
}

// scale stores the intents that are missing for a number of pods, and reports the progress.
func (s *scaler) scale(m server.Discovery, receiver discovery.Receiver, pods int32) discovery.Response {
	switch {
	case s.settings.PodAddress == "":
		return discovery.Response{Outcome: discovery.Wait, Reason: "the node runs without kubernetes.pod_address"}
	case m.Proof == server.CAOnly:
		return discovery.Response{Outcome: discovery.Refused, Reason: "the certificate is not that of a node"}
	case !receiver.HasController:
		return discovery.Response{Outcome: discovery.Wait, Reason: "the node knows no controller"}
	}
	steps, err := receiver.Scale(pods, s.settings.RaftAddress)
	if err != nil {
		return discovery.Response{Outcome: discovery.Refused, Reason: err.Error()}
	}
	if err := s.submit(admin.Caller{Host: m.Host}, steps); err != nil {
		return discovery.Response{Outcome: discovery.Scaling, Reason: "trying again: " + err.Error()}
	}
	if leaving := slices.Concat(steps.Draining, steps.Remove); len(leaving) > 0 {
		return discovery.Response{Outcome: discovery.Scaling, Reason: s.progress(leaving)}
	}
	return discovery.Response{Outcome: discovery.Scaled}
}

// submit stops at the first error. The next request continues from there.
func (s *scaler) submit(by admin.Caller, steps discovery.ScaleSteps) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), scaleTimeout)
	defer cancel()
	submit := func(request, audited any) {
		if err == nil {
			_, err = s.changer.submit(ctx, request)
			s.audit(by, audited, err)
		}
	}
	for _, id := range steps.Keep {
		submit(controller.CancelDrain{Broker: id}, admin.CancelRemoval{ID: id})
	}
	for _, id := range steps.Announce {
		submit(controller.ExpectBroker{ID: id, Raft: s.settings.RaftAddress(id)}, admin.AddNode{ID: id})
	}
	for _, id := range steps.Remove {
		if s.changer.current.Image().Broker(id) == nil {
			submit(controller.UnregisterBroker{ID: id}, admin.RemoveNode{ID: id})
		} else {
			submit(controller.Drain{Broker: id}, admin.RemoveNode{ID: id})
		}
	}
	return err
}

func (s *scaler) progress(leaving []int32) string {
	parts := []string{fmt.Sprintf("the nodes %v are leaving", leaving)}
	if report := s.plan.Load(); report != nil {
		parts = append(parts, fmt.Sprintf("%d moves with %d MiB are left",
			report.Running+report.Waiting, report.BytesLeft>>20))
		for _, obstacle := range report.Obstacles {
			parts = append(parts, obstacle.Text)
		}
	}
	return strings.Join(parts, "; ")
}
