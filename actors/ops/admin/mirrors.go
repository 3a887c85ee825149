package admin

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

const (
	// MirrorTimeout bounds a request about mirrors. One may test a source from all nodes, or change thousands of
	// topics.
	MirrorTimeout = 2 * time.Minute
	// mirrorBytes is enough for the ends of a few hundred thousand adopted partitions.
	mirrorBytes = 8 << 20
)

func hasMirrors(o Options) bool { return o.Mirrors != nil }

func describeMirrors(o *Options, w http.ResponseWriter, r *http.Request) {
	_, _ = o.respondOnMirrors(w, r, api.Describe{Name: r.URL.Query().Get("name")}) // The response has both.
}

func addMirror(o *Options, w http.ResponseWriter, r *http.Request) {
	var request api.Add
	if !readUpTo(w, r, &request, mirrorBytes) {
		return
	}
	response, err := o.respondOnMirrors(w, r, request)
	if err == nil && len(response.(*api.Plan).Refusals) > 0 {
		err = errors.New("refused")
	}
	if !request.DryRun {
		source := "SOURCE:" + strings.Join(request.Seeds, ",")
		o.Audit(auditCaller(r), audited("AddMirror", "MIRROR:"+request.Name, source), err)
	}
}

func changeMirror(o *Options, w http.ResponseWriter, r *http.Request) {
	var request api.Change
	if !readUpTo(w, r, &request, mirrorBytes) {
		return
	}
	if _, err := o.respondOnMirrors(w, r, request); !request.DryRun && request.Action != api.Check {
		o.Audit(auditCaller(r), auditedMirrorChange(request), err)
	}
}

func auditedMirrorChange(change api.Change) AuditText {
	details := []string{"MIRROR:" + change.Name, "ACTION:" + string(change.Action)}
	if change.Drill {
		details = append(details, "MODE:drill")
	}
	if change.Consistent {
		details = append(details, "MODE:consistent")
	}
	if change.AsIs {
		details = append(details, "MODE:as-is")
	}
	if change.NoFence {
		details = append(details, "MODE:no-fence")
	}
	return audited("ChangeMirror", append(details, resources("TOPIC:", change.Topics)...)...)
}

func readSource(o *Options, w http.ResponseWriter, r *http.Request) {
	var request api.Read
	if readUpTo(w, r, &request, mirrorBytes) {
		_, _ = o.respondOnMirrors(w, r, request) // The response has both.
	}
}

// respondOnMirrors passes a request to Options.Mirrors, and writes and returns the result.
func (o *Options) respondOnMirrors(w http.ResponseWriter, r *http.Request, request any) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), MirrorTimeout)
	defer cancel()
	// A call within the process has no deadline to extend.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(MirrorTimeout + writeTimeout))
	response, err := o.Mirrors(ctx, request)
	switch {
	case errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil:
		writeJSON(w, http.StatusGatewayTimeout, Changed{Message: "no answer in time; ask again"})
	case kit.IsGone(err):
		writeJSON(w, http.StatusServiceUnavailable, Changed{Message: err.Error()})
	case err != nil:
		writeJSON(w, http.StatusConflict, Changed{Message: err.Error()})
	default:
		w.Header().Set("Content-Type", "application/json")
		// It is not indented, since a status may have a hundred thousand partitions.
		_ = json.NewEncoder(w).Encode(response) // This fails only when the client has gone.
	}
	return response, err
}
