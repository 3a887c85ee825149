package admin

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
)

type actionExample struct {
	change  Change
	audit   string // the action and its resources
	request any
}

// actionExamples has at least one line for each route in actions.
var actionExamples = []actionExample{
	{AddNode{ID: 4, Kafka: "d:1", Raft: "d:2"}, "AddNode BROKER:4", controller.ExpectBroker{ID: 4, Kafka: "d:1", Raft: "d:2"}},
	{RemoveNode{ID: 4, SilenceMs: 5}, "RemoveNode BROKER:4", controller.Drain{Broker: 4}},
	{RemoveNode{ID: 4, FewerReplicas: true}, "RemoveNode BROKER:4", controller.Drain{Broker: 4, FewerReplicas: true}},
	{RemoveNode{ID: 4, Force: true}, "RemoveNode BROKER:4", controller.Drain{Broker: 4, FewerReplicas: true, ForceAfter: time.Minute}},
	{RemoveNode{ID: 4, Force: true, SilenceMs: 1000}, "RemoveNode BROKER:4", controller.Drain{Broker: 4, FewerReplicas: true, ForceAfter: time.Second}},
	{CancelRemoval{ID: 4}, "CancelRemoval BROKER:4", controller.CancelDrain{Broker: 4}},
	{Maintenance{On: new(true)}, "MaintenanceOn BROKER:7", controller.SetMaintenance{Broker: 7, On: true}},
	{Maintenance{ID: new(int32(4)), On: new(false)}, "MaintenanceOff BROKER:4", controller.SetMaintenance{Broker: 4}},
	{AutomaticMoves{On: new(true)}, "AutomaticMovesOn", controller.SetAutomaticMoves{On: true}},
	{AutomaticMoves{On: new(false)}, "AutomaticMovesOff", controller.SetAutomaticMoves{}},
	{Acknowledge{Through: 8}, "Acknowledge LOSS:8", controller.AcknowledgeLosses(8)},
	{GiveUpDisk{Dir: "/disk2"}, "GiveUpDisk DISK:/disk2", nil},
	{Rebalance{}, "Rebalance", controller.Rebalance{}},
	{Rebalance{KeepManual: true}, "Rebalance", controller.Rebalance{KeepManual: true}},
	{AddReplicas{}, "RaiseCopies", controller.AddReplicas{}},
	{AddReplicas{Topics: []string{"a", "b"}}, "RaiseCopies TOPIC:a TOPIC:b", controller.AddReplicas{Topics: []string{"a", "b"}}},
	{Bootstrap{Without: []int32{3}}, "Found", nil},
}

// Package rights checks the permission of each route against real ACLs.
func TestEveryActionIsProtectedAndHasAnExample(t *testing.T) {
	o := options()
	o.APIKey = "key"
	o.Change = func(_ context.Context, change Change) error { t.Errorf("got %+v without the key", change); return nil }
	for _, route := range actions {
		path := strings.TrimPrefix(route.Pattern, "POST ")
		if route.Permission != (Permission{acl.Alter, Protected}) {
			t.Errorf("%s has the permission %+v", path, route.Permission)
		}
		if w := post(Routes(o), path, "{}"); w.Code != http.StatusUnauthorized {
			t.Errorf("%s without the key: %d %s", path, w.Code, w.Body)
		}
		if !slices.ContainsFunc(actionExamples, func(e actionExample) bool { return e.change.Action().Path == path }) {
			t.Errorf("%s has no line in actionExamples: what is its audit text?", path)
		}
	}
}

func TestEveryActionIsSubmittedAndAudited(t *testing.T) {
	for _, example := range actionExamples {
		var request any
		var audit []string
		o := options()
		o.Change = func(_ context.Context, change Change) error { request = change.Action().Request; return nil }
		o.Audit = func(_ Caller, text AuditText, _ error) {
			audit = slices.Concat(audit, []string{text.Action}, text.Resources)
		}
		body, err := json.Marshal(example.change)
		if err != nil {
			t.Fatal(err)
		}
		w := post(Routes(o), example.change.Action().Path, string(body))
		if w.Code != http.StatusOK || example.change.Action().done == "" {
			t.Errorf("%T %s: %d %s", example.change, body, w.Code, w.Body)
		}
		if got := strings.Join(audit, " "); got == "" || got != example.audit || !reflect.DeepEqual(request, example.request) {
			t.Errorf("%T %s: audited %q and submitted %+v, want %q and %+v", example.change, body, got, request, example.audit, example.request)
		}
	}
}

func TestAnEmptyListOfTopicsDoesNotMeanAllTopics(t *testing.T) {
	o := options()
	o.Change = func(_ context.Context, change Change) error { t.Errorf("got %+v", change); return nil }
	for _, body := range []string{`{}`, `{"topics": []}`, `{"topics": null}`} {
		if w := post(Routes(o), "/admin/add-replicas", body); w.Code != http.StatusBadRequest {
			t.Errorf("%s: %d %s", body, w.Code, w.Body)
		}
	}
}

func TestEveryActionHasAPreviewThatChangesNothing(t *testing.T) {
	for _, example := range actionExamples {
		o := options()
		o.Change = func(_ context.Context, change Change) error { t.Errorf("got %+v", change); return nil }
		body, _ := json.Marshal(example.change)
		var preview Preview
		w := post(Routes(o), example.change.Action().PreviewPath(), string(body))
		if err := json.Unmarshal(w.Body.Bytes(), &preview); err != nil || preview.Question == "" || preview.State == "" {
			t.Errorf("%T %s: got %d %s", example.change, body, w.Code, w.Body)
		}
		o.Check = func(Change) error { return protocol.Errorf(protocol.InvalidRequest, "Not so.") }
		w = post(Routes(o), example.change.Action().PreviewPath(), string(body))
		if w.Code != http.StatusConflict || !strings.Contains(w.Body.String(), `"Not so."`) {
			t.Errorf("%T %s: got %d %s, want the reason without its code", example.change, body, w.Code, w.Body)
		}
	}
}

func TestAChangeIsRefusedIfItsPreviewIsOutdated(t *testing.T) {
	var obstacle error
	changes := 0
	o := options()
	o.Change = func(context.Context, Change) error { changes++; return nil }
	o.CanStop = func(context.Context, StopQuery) error { return obstacle }
	const body = `{"on": true}`
	var preview Preview
	if err := json.Unmarshal(post(Routes(o), "/admin/preview/maintenance", body).Body.Bytes(), &preview); err != nil {
		t.Fatal(err)
	}
	path := "/admin/maintenance?state=" + preview.State
	if w := post(Routes(o), path, body); w.Code != http.StatusOK {
		t.Errorf("the same state: got %d %s", w.Code, w.Body)
	}
	obstacle = errors.New("node 3 is down or hangs")
	if w := post(Routes(o), path, body); w.Code != http.StatusPreconditionFailed || changes != 1 {
		t.Errorf("another state: got %d %s and %d changes", w.Code, w.Body, changes)
	}
}

func TestAConditionalChangeSaysWhyItIsRefused(t *testing.T) {
	o := options()
	o.Change = func(_ context.Context, change Change) error { t.Errorf("got %+v", change); return nil }
	o.Check = func(Change) error { return errors.New("node 7 is being removed") }
	const path = "/admin/maintenance?state=old"
	if w := post(Routes(o), path, `{}`); w.Code != http.StatusBadRequest {
		t.Errorf("a malformed change: got %d %s", w.Code, w.Body)
	}
	w := post(Routes(o), path, `{"on": true}`)
	if w.Code != http.StatusPreconditionFailed || !strings.Contains(w.Body.String(), "being removed") {
		t.Errorf("an impossible change: got %d %s", w.Code, w.Body)
	}
}

func TestARunningNodeWithoutAVerdictShouldKeepRunning(t *testing.T) {
	for _, alive := range []bool{true, false} {
		o := options()
		o.Change = func(context.Context, Change) error { return nil }
		o.Cluster = func() ClusterStatus {
			return ClusterStatus{Nodes: []NodeStatus{{ID: 2, Registered: true, Alive: alive}}}
		}
		w := post(Routes(o), "/admin/preview/maintenance", `{"node_id": 2, "on": true}`)
		if w.Code != http.StatusOK || strings.Contains(w.Body.String(), "should keep running") != alive {
			t.Errorf("alive is %t: got %d %s", alive, w.Code, w.Body)
		}
	}
}

func TestADryRunWithoutAnAnswerHasChangedNothing(t *testing.T) {
	status, message := SettingChanged{}.outcome(ChangeSetting{DryRun: true}, context.DeadlineExceeded)
	if status != http.StatusServiceUnavailable || !strings.Contains(message, "nothing was changed") {
		t.Errorf("got %d %s", status, message)
	}
}
