package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/redact"
)

// healthAnswer is what GET /admin/health shows.
type healthAnswer struct {
	Status string `json:"status"` // "healthy", "starting", "unhealthy" or "disk full"
	NodeID int32  `json:"node_id"`
	Reason string `json:"reason,omitempty"`
	// ClusterID lets a command check that it has reached the right cluster before it sends credentials.
	ClusterID string `json:"cluster_id,omitempty"`
}

// healthz leaves the cause to the log, because the route is public and the cause may name a topic.
func healthz(o *Options, w http.ResponseWriter, _ *http.Request) {
	if o.Live != nil && o.Live() != nil {
		http.Error(w, "the node hangs and needs a restart", http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

func index(o *Options, w http.ResponseWriter, _ *http.Request) {
	fmt.Fprint(w, "chronik\n\n/metrics\n/metrics/kafka\n/healthz\n/readyz\n"+
		"/admin/health\n/admin/status\n/admin/plan\n/admin/events\n"+
		"/admin/clients\n/admin/config\n/admin/log\n/admin/tree\n")
	if o.Pprof {
		fmt.Fprintln(w, "/debug/pprof/")
	}
}

// commandLine serves the arguments of the process, separated by NUL, without the secrets of URLs.
func commandLine(w http.ResponseWriter, _ *http.Request) {
	arguments := make([]string, len(os.Args))
	for i, argument := range os.Args {
		arguments[i] = redact.URL(argument)
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprint(w, strings.Join(arguments, "\x00"))
}

func adminHealth(o *Options, w http.ResponseWriter, r *http.Request) {
	node := o.Status()
	answer := healthAnswer{Status: "healthy", NodeID: node.NodeID, ClusterID: node.ClusterID}
	status := http.StatusOK
	if err := o.Ready(); err != nil {
		answer.Status, answer.Reason, status = "starting", err.Error(), http.StatusServiceUnavailable
		if errors.Is(err, errUnfit) {
			answer.Status = "unhealthy"
		} else if node.Disk.Full {
			answer.Status = "disk full"
		}
	}
	writeJSON(w, status, answer)
}

func adminStatus(options Options) http.HandlerFunc {
	build := ReadBuild()
	return func(w http.ResponseWriter, _ *http.Request) {
		answer := options.fullStatus()
		answer.Build, answer.Unsettled = build, answer.Unsettled[:min(len(answer.Unsettled), MaxUnsettled)]
		if options.Strays != nil {
			answer.Strays = options.Strays()
		}
		if options.Clients != nil {
			answer.Clients = len(Programs(Clients{Clients: options.Clients()}))
		}
		writeJSON(w, http.StatusOK, answer)
	}
}

// fullStatus returns the status of the node and its cluster, with their problems.
func (o *Options) fullStatus() Status {
	answer := o.Status()
	answer.SetReady(o.Ready())
	if o.Cluster != nil {
		answer.ClusterStatus = o.Cluster()
	}
	answer.Diagnose()
	answer.Warnings = slices.Concat(answer.Warnings, answer.healthWarnings(), answer.PlacementWarnings(),
		answer.scrubWarnings())
	return answer
}

func writeJSON(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	encoder := json.NewEncoder(redact.Writer(w))
	encoder.SetIndent("", "  ")
	_ = encoder.Encode(value) // fails only when the client has gone
}
