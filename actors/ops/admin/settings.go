package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/request"
)

// ClusterSettings is what GET /admin/settings shows.
type ClusterSettings struct {
	ClusterID string           `json:"cluster_id"`
	Settings  []ClusterSetting `json:"settings"`
}

// ClusterSetting is the value that all nodes apply for one setting. It never holds a secret.
type ClusterSetting struct {
	Key        string      `json:"key"`
	Issuer     string      `json:"issuer,omitempty"` // for a key of [oauth]
	Value      string      `json:"value"`
	Origin     string      `json:"origin"`               // default, files, command or inherited
	Files      []FileValue `json:"files"`                // ordered by node
	FilesOnly  bool        `json:"files_only,omitempty"` // No command can change the setting.
	KafkaName  string      `json:"kafka_name,omitempty"`
	KafkaValue string      `json:"kafka_value,omitempty"`
}

// FileValue is the value that the configuration of one node names.
type FileValue struct {
	NodeID int32  `json:"node_id"`
	Value  string `json:"value"`
}

// Name returns the key, followed by the issuer if there is one.
func (s ClusterSetting) Name() string { return strings.TrimSpace(s.Key + " " + s.Issuer) }

// InFiles lists the values that the files name, each with its nodes: `"7d" on 1, 2; "1d" on 3`.
func (s ClusterSetting) InFiles() string {
	var parts []string
	positions := map[string]int{}
	for _, file := range s.Files {
		if at, listed := positions[file.Value]; listed {
			parts[at] += fmt.Sprintf(", %d", file.NodeID)
		} else {
			positions[file.Value] = len(parts)
			parts = append(parts, fmt.Sprintf("%q on %d", file.Value, file.NodeID))
		}
	}
	return strings.Join(parts, "; ")
}

// ChangeSetting is the body of POST /admin/settings. It has either Value or Unset.
type ChangeSetting struct {
	Key     string  `json:"key"` // Kafka's name of a setting takes Kafka's units.
	Issuer  string  `json:"issuer,omitempty"`
	Value   *string `json:"value,omitempty"`
	Unset   bool    `json:"unset,omitempty"`
	DryRun  bool    `json:"dry_run,omitempty"`
	Confirm bool    `json:"confirm,omitempty"` // The change is made even if it has warnings.
	State   string  `json:"-"`                 // the parameter state, which may be empty
}

// SettingChanged is the response to a ChangeSetting.
type SettingChanged struct {
	Success bool           `json:"success"`
	Message string         `json:"message"`
	Before  ClusterSetting `json:"before,omitzero"`
	After   ClusterSetting `json:"after,omitzero"`
	// Warnings has a sentence for each reason why the change needs a confirmation.
	Warnings []string `json:"warnings,omitempty"`
	// Effects has a sentence for each other way in which the change protects less. They need none.
	Effects   []string `json:"effects,omitempty"`
	Records   int64    `json:"deleted_records"`
	Uncounted int      `json:"uncounted_partitions"` // These may lose more records.
	State     string   `json:"state"`                // a digest of what the result depends on
}

// ErrUnconfirmed is returned by Options.ChangeSetting for a change with warnings and without a confirmation.
var ErrUnconfirmed = errors.New(`nothing was changed, because this needs a confirmation ("confirm": true)`)

// CallerAccess says what the access of a caller rests on, so that a change can warn before it ends that.
type CallerAccess struct {
	request.Client
	Trusted   bool // ACLs do not apply.
	Local     bool // The caller is trusted only because it is on this machine.
	Plaintext bool // The caller is on another machine, and uses plain HTTP.
	NeedsACLs bool // This kind of login may count only while ACLs deny by default.
}

func (o *Options) callerAccess(r *http.Request) CallerAccess {
	who := callerOf(r)
	_, _, hasPassword := r.BasicAuth()
	return CallerAccess{
		Client: who.Client, Trusted: who.trusted, Local: who.trusted && o.APIKey == "",
		Plaintext: o.TLS == nil && !isLoopback(who.Host),
		NeedsACLs: who.source == fromListener && !who.trusted && (o.APIKey != "" || !hasPassword),
	}
}

func describeSettings(o *Options, w http.ResponseWriter, _ *http.Request) {
	if settings, err := o.Settings(); err != nil {
		writeJSON(w, http.StatusServiceUnavailable, Changed{Message: err.Error()})
	} else {
		writeJSON(w, http.StatusOK, settings)
	}
}

func changeSetting(o *Options, w http.ResponseWriter, r *http.Request) {
	var change ChangeSetting
	if !read(w, r, &change) {
		return
	}
	if change.Key == "" || change.Unset == (change.Value != nil) {
		writeJSON(w, http.StatusBadRequest, Changed{Message: "a change needs key, and either value or unset"})
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeTimeout)
	defer cancel()
	change.State = r.URL.Query().Get(stateParameter)
	result, err := o.ChangeSetting(ctx, change, o.callerAccess(r))
	// An invalid change is not audited, since its value may be a secret that was given for the wrong key.
	if result.After.Key != "" && !change.DryRun && !errors.Is(err, ErrUnconfirmed) &&
		!errors.Is(err, ErrStateChanged) {
		o.Audit(auditCaller(r), result.audit(change), err)
	}
	var status int
	status, result.Message = result.outcome(change, err)
	result.Success = err == nil
	writeJSON(w, status, result)
}

// audit gives each super user a resource of its own, because the audit log cuts long texts.
func (c SettingChanged) audit(change ChangeSetting) AuditText {
	values := slices.Concat([]string{"SETTING:" + c.After.Name()},
		resources("OLD:", strings.Split(c.Before.Value, ";")), resources("NEW:", strings.Split(c.After.Value, ";")))
	if change.Unset {
		return audited("UnsetSetting", values...)
	}
	return audited("SetSetting", values...)
}

func (c SettingChanged) outcome(change ChangeSetting, err error) (status int, message string) {
	format := "%s is %q (%s), and was %q (%s)"
	switch {
	case errors.Is(err, ErrUnconfirmed):
		return http.StatusConflict, err.Error() + ": " + strings.Join(c.Warnings, " ")
	case errors.Is(err, ErrStateChanged):
		return http.StatusPreconditionFailed, err.Error()
	case isUnanswered(err) && change.DryRun:
		return http.StatusServiceUnavailable, "no answer in time; nothing was changed"
	case isUnanswered(err):
		return http.StatusGatewayTimeout, UnknownOutcome
	case errors.Is(err, ErrUnavailable):
		return http.StatusServiceUnavailable, err.Error()
	case err != nil:
		return http.StatusConflict, err.Error()
	case change.DryRun:
		format = "%s would be %q (%s), and is %q (%s)"
	}
	return http.StatusOK,
		fmt.Sprintf(format, c.After.Name(), c.After.Value, c.After.Origin, c.Before.Value, c.Before.Origin)
}
