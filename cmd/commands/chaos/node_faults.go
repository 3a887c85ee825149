package chaos

import (
	"time"

	"github.com/chronik-go/chronik/internal/chaos/process"
	"github.com/chronik-go/chronik/internal/chaos/relay"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
)

// holdNode returns the process of the node that the step chooses. release starts it again if it has ended.
func (s step) holdNode() (id int32, held *process.Process, release func(), err error) {
	id, _ = s.TwoNodes(s.Nodes)
	service := s.cluster.Services[id-1]
	if held = service.Hold(); held == nil {
		return 0, nil, nil, schedule.ErrNoTarget
	}
	return id, held, service.Release, nil
}

func (s step) killNode() (*fault, error) {
	id, held, release, err := s.holdNode()
	if err != nil {
		return nil, err
	}
	held.Kill()
	return s.outage(release, "kill node %d", id), nil
}

func (s step) restartNode() (*fault, error) {
	id, held, release, err := s.holdNode()
	if err != nil {
		return nil, err
	}
	f := s.outage(release, "stop node %d in order", id)
	_ = held.Stop(stopTime) // Another fault may keep it from handing over its leaderships.
	return f, nil
}

func (s step) freezeNode() (*fault, error) {
	id, held, release, err := s.holdNode()
	if err != nil {
		return nil, err
	}
	thaw, err := freeze(held, release)
	if err != nil {
		return nil, err
	}
	return s.outage(thaw, "freeze node %d", id), nil
}

func (s step) killCluster() (*fault, error) {
	var held []*process.Process
	var releases []func()
	for _, service := range s.cluster.Services {
		running := service.Hold()
		if running == nil {
			all(releases)()
			return nil, schedule.ErrNoTarget
		}
		held, releases = append(held, running), append(releases, service.Release)
	}
	for _, running := range held {
		running.Kill()
	}
	return s.outage(all(releases), "kill all nodes"), nil
}

func all(functions []func()) func() {
	return func() {
		for _, function := range functions {
			function()
		}
	}
}

func (s step) cutNode() (*fault, error) {
	id, _ := s.TwoNodes(s.Nodes)
	var heals []func()
	for ends, link := range s.network.links {
		if ends[0] == id {
			heals = append(heals, link.Cut())
		}
	}
	if heals == nil {
		return nil, schedule.ErrNoTarget
	}
	return s.outage(all(heals), "cut node %d off from the other nodes", id), nil
}

func (s step) cutLink() (*fault, error) {
	from, to := s.TwoNodes(s.Nodes)
	if from == to {
		return nil, schedule.ErrNoTarget
	}
	heal := s.network.links[[2]int32{from, to}].Cut()
	return s.outage(heal, "cut the link between nodes %d and %d", from, to), nil
}

func (s step) delayLink() (*fault, error) {
	from, to := s.TwoNodes(s.Nodes)
	if from == to {
		return nil, schedule.ErrNoTarget
	}
	undo, delay := s.delay(s.network.links[[2]int32{from, to}])
	return s.outage(undo, "delay the link between nodes %d and %d by %v", from, to, delay), nil
}

func (s step) delay(link *relay.Link) (undo func(), by time.Duration) {
	by = s.Duration("delay", 50*time.Millisecond, 500*time.Millisecond)
	link.AddDelay(by)
	return func() { link.AddDelay(-by) }, by
}
