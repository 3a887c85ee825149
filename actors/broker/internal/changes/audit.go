package changes

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/protocol"
)

// Auditor returns the function with which the HTTP listener writes an admin change to the audit log. A
// script may repeat a change until it is done; these repetitions are recorded as one event.
func Auditor(recorder *audit.Recorder, now func() time.Time) func(admin.Caller, admin.AuditText, error) {
	var underWay atomic.Value
	return func(by admin.Caller, text admin.AuditText, err error) {
		event := audit.Event{
			Kind: audit.Changed, Time: now(), Principal: by.User, Host: by.Host, Listener: "admin",
			Action: text.Action, Resources: text.Resources,
		}
		goesOn := ""
		switch {
		case errors.Is(err, admin.ErrUnderWay):
			event.Outcome = admin.ErrUnderWay.Error()
			goesOn = fmt.Sprint(by, event.Action, event.Resources)
		case err != nil:
			event.Outcome = protocol.CodeOf(err).String()
		case text.BeginsJob:
			event.Outcome = admin.ErrUnderWay.Error()
		}
		if before := underWay.Swap(goesOn); goesOn == "" || before != goesOn {
			recorder.Record(event)
		}
	}
}
