package chaos

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/chaos/localcluster"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
	"github.com/chronik-go/chronik/protocol"
)

// The nodes carry out the faults of this file, which the command arms through their admin API.

const (
	actorFaultsPath = "/admin/faults"
	// callTime bounds a call of a node, which may be frozen.
	callTime = time.Second
	// repeatTime is how long a fault on several requests waits for the others after the first.
	repeatTime = 2 * time.Second
	// hangTime outlasts limits.hang_time, after which a node replaces the actor.
	hangTime = 5 * time.Second
)

// call calls one node only, and decodes its response into result unless that is nil.
func (r *run) call(n *localcluster.Node, method, path string, body, result any) error {
	ctx, cancel := context.WithTimeout(r.ctx, callTime)
	defer cancel()
	encoded, err := json.Marshal(body)
	if err != nil {
		return err
	}
	url := fmt.Sprintf("http://%s%s?node=%d", n.HTTP, path, n.ID)
	request, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(encoded))
	if err != nil {
		return err
	}
	request.Close = true
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %s", method, url, response.Status)
	}
	if result == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(result)
}

func (s step) spoilRequest() (*fault, error) {
	return s.onRequests(schedule.SpoilRequest(s.Chooser, s.schedule.Traffic, maxOutage))
}

func (s step) refuseProduce() (*fault, error) {
	return s.onRequests(schedule.RefuseProduce(s.schedule.Traffic))
}

// rejoinGroup makes a member of a classic group give up its partitions and join again.
func (s step) rejoinGroup() (*fault, error) {
	return s.onRequests(requestfault.Fault{
		Key: kmsg.Heartbeat, Action: requestfault.Fail, Code: protocol.RebalanceInProgress, Times: 1,
	}, nil)
}

// onRequests arms a fault on the program's requests at each node, and returns when one of them has fired it.
func (s step) onRequests(rule requestfault.Fault, err error) (*fault, error) {
	clientID, found := s.clientIDs.Load(rule.Key)
	if err != nil || !found {
		return nil, cmp.Or(err, schedule.ErrNoTarget)
	}
	armed := admin.RequestFault{
		Name: fmt.Sprintf("chaos-%d-%d", s.Step, time.Now().UnixNano()), Action: string(rule.Action),
		API: admin.NameOrNumber(fmt.Sprint(rule.Key.Int16())), ClientID: clientID.(string),
		DelayMillis: rule.Delay.Milliseconds(), Times: rule.Times,
	}
	if rule.Code != protocol.None {
		armed.Code = admin.NameOrNumber(fmt.Sprint(int16(rule.Code)))
	}
	nodes := slices.DeleteFunc(slices.Clone(s.cluster.Nodes), func(n *localcluster.Node) bool {
		return s.call(n, http.MethodPost, admin.RequestFaultsPath, armed, nil) != nil
	})
	disarm := func() {
		for _, n := range nodes { // A node that does not respond has lost the fault, or fires it once more.
			_ = s.call(n, http.MethodDelete, admin.RequestFaultsPath+"/"+armed.Name, nil, nil)
		}
	}
	hasFired := func(n *localcluster.Node) bool {
		var list admin.RequestFaults
		return s.call(n, http.MethodGet, admin.RequestFaultsPath, nil, &list) == nil && slices.ContainsFunc(
			list.Faults, func(f admin.ArmedRequestFault) bool { return f.Name == armed.Name && f.Fired > 0 })
	}
	within := armedTime
	if rule.Key == kmsg.Metadata { // Most clients ask for it only after an error.
		within = time.Second
	}
	if len(nodes) == 0 || !s.await(within, func() bool { return slices.ContainsFunc(nodes, hasFired) }) {
		disarm()
		return nil, schedule.ErrNoTarget
	}
	f := s.brief("%s", schedule.DescribeRequestFault(rule, ""))
	if f.undo, f.linger = disarm, rule.Delay; rule.Times > 1 {
		f.linger = repeatTime
	}
	return f, nil
}

// actor is a kind of actor of a node. path is a pattern as for kit.Fault.Path.
type actor struct{ name, path string }

func (s step) crashActor() (*fault, error) { return s.strike("crash", kit.Panic, 0) }

func (s step) hangActor() (*fault, error) { return s.strike("hang", kit.Stall, hangTime) }

// strike hits the next actor of a kind that gets a message at one node.
func (s step) strike(verb string, effect kit.Effect, lasts time.Duration) (*fault, error) {
	actors := []actor{
		{"the replica of the metadata", "broker/raft/" + metadata.CoreName},
		{"a connection of the program", "broker/listener-program*/conn-*"},
		{"a write request", "broker/*/conn-*/write-*"},
		{"a group coordinator", "broker/groups/coordinator-*"},
	}
	for _, topic := range s.topics() {
		actors = append(actors, actor{"a replica of " + topic, "broker/raft/group-" + topic + "-*"})
	}
	if s.schedule.Traffic.Uses(kmsg.EndTxn) {
		actors = append(actors, actor{"a transaction coordinator", "broker/transactions/coordinator-*"})
	}
	target, _ := schedule.Choose(s.Chooser, actors, func(a actor) string { return a.name })
	id, _ := s.TwoNodes(s.Nodes)
	n := s.cluster.Nodes[id-1]
	rule := admin.Fault{Path: target.path, Do: string(effect), ForMillis: lasts.Milliseconds()}
	if err := s.call(n, http.MethodPost, actorFaultsPath, rule, nil); err != nil {
		return nil, err
	}
	hasStruck := s.await(repeatTime, func() bool {
		var list []admin.ArmedFault
		return s.call(n, http.MethodGet, actorFaultsPath, nil, &list) == nil && len(list) > 0 &&
			list[len(list)-1].Strikes > 0
	})
	if !hasStruck {
		_ = s.call(n, http.MethodDelete, actorFaultsPath, nil, nil) // A late strike would do no harm.
		return nil, schedule.ErrNoTarget
	}
	f := s.brief("%s the actor of %s on node %d", verb, target.name, id)
	f.linger = lasts
	return f, nil
}
