package changes

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/protocol"
)

// Auditor returns the function with which the HTTP listener writes an admin change to the audit log. A
// script may repeat a change until it is done; these repetitions are recorded as one event.
func Auditor(recorder *audit.Recorder, now func() time.Time) func(by admin.Caller, change any, err error) {
	var underWay atomic.Value
	return func(by admin.Caller, change any, err error) {
		event := audit.Event{
			Kind: audit.Changed, Time: now(), Principal: by.User, Host: by.Host, Listener: "admin",
		}
		event.Action = strings.TrimPrefix(fmt.Sprintf("%T", change), "admin.")
		switch m := change.(type) {
		case admin.Bootstrap:
			event.Action = "Found" // Audit events keep the released names of actions.
		case admin.AddReplicas:
			event.Action = "RaiseCopies"
			for _, topic := range m.Topics {
				event.Resources = append(event.Resources, "TOPIC:"+topic)
			}
		case admin.Acknowledge:
			event.Resources = []string{fmt.Sprintf("LOSS:%d", m.Through)}
		case admin.GiveUpDisk:
			event.Resources = []string{"DISK:" + m.Dir}
		case admin.StartScrub:
			event.Resources = []string{fmt.Sprintf("BROKER:%d", m.Node)}
		case admin.AddNode:
			event.Resources = []string{fmt.Sprintf("BROKER:%d", m.ID)}
		case admin.RemoveNode:
			event.Resources = []string{fmt.Sprintf("BROKER:%d", m.ID)}
		case admin.CancelRemoval:
			event.Resources = []string{fmt.Sprintf("BROKER:%d", m.ID)}
		case admin.Maintenance:
			event.Action += onOrOff(*m.On)
			event.Resources = []string{fmt.Sprintf("BROKER:%d", *m.ID)}
		case admin.AutomaticMoves:
			event.Action += onOrOff(*m.On)
		case admin.AuditedSetting:
			event.Action, event.Resources = describeAudited(m)
		case admin.RequestFault:
			event.Resources = []string{"FAULT:" + m.Name}
		case admin.RemoveRequestFault:
			event.Resources = []string{"FAULT:" + m.Name}
		case admin.KillClients:
			event.Resources = slices.DeleteFunc(
				[]string{"USER:" + m.User, "CLIENT:" + m.ClientID, "HOST:" + m.Address},
				func(resource string) bool { _, name, _ := strings.Cut(resource, ":"); return name == "" })
		case api.Add, api.Change:
			event.Action, event.Resources = describeMirroring(m)
		case admin.Backup, admin.Restore, admin.RemoveOrphans:
			event.Outcome = admin.ErrUnderWay.Error() // the call only begins the job
		}
		goesOn := ""
		switch {
		case errors.Is(err, admin.ErrUnderWay):
			event.Outcome = admin.ErrUnderWay.Error()
			goesOn = fmt.Sprint(by, event.Action, event.Resources)
		case err != nil:
			event.Outcome = protocol.CodeOf(err).String()
		}
		if before := underWay.Swap(goesOn); goesOn == "" || before != goesOn {
			recorder.Record(event)
		}
	}
}

func describeMirroring(request any) (action string, resources []string) {
	if add, is := request.(api.Add); is {
		return "AddMirror", []string{"MIRROR:" + add.Name, "SOURCE:" + strings.Join(add.Seeds, ",")}
	}
	change := request.(api.Change)
	resources = []string{"MIRROR:" + change.Name, "ACTION:" + string(change.Action)}
	if change.Drill {
		resources = append(resources, "MODE:drill")
	}
	if change.Consistent {
		resources = append(resources, "MODE:consistent")
	}
	for _, topic := range change.Topics {
		resources = append(resources, "TOPIC:"+topic)
	}
	return "ChangeMirror", resources
}

// describeAudited gives each super user a resource of its own, because the audit log cuts long texts.
func describeAudited(m admin.AuditedSetting) (action string, resources []string) {
	resources = []string{"SETTING:" + m.After.Name()}
	for value := range strings.SplitSeq(m.Before.Value, ";") {
		resources = append(resources, "OLD:"+value)
	}
	for value := range strings.SplitSeq(m.After.Value, ";") {
		resources = append(resources, "NEW:"+value)
	}
	if m.Unset {
		return "UnsetSetting", resources
	}
	return "SetSetting", resources
}

func onOrOff(on bool) string {
	if on {
		return "On"
	}
	return "Off"
}
