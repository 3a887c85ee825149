package admin

import (
	"context"
	"net/http"
)

// restoreAccess has the access rules under which the latest restore of the whole cluster was begun. That
// restore may turn on ACLs or admin.require_login, and its caller still has to learn the result.
type restoreAccess struct {
	job   string
	rules Access
}

// keepingAccess returns options whose Job remembers the present access rules for the job that it starts.
func (o *Options) keepingAccess() *Options {
	next, rules := *o, o.Access.current()
	if rules.Env != nil {
		env := *rules.Env
		env.Settings.Access, env.ClusterAccess = *rules.Env.Access(), nil
		rules.Env = &env
	}
	next.Job = func(ctx context.Context, request any) (Job, error) {
		job, err := o.Job(ctx, request)
		if last := rules.restore.Load(); err == nil && (last == nil || last.job != job.ID) {
			rules.restore.Store(&restoreAccess{job.ID, rules})
		}
		return job, err
	}
	return &next
}

// pollsRestore reports whether a request asks for the progress of the restore, and passes its access rules.
func (o *Options) pollsRestore(r *http.Request, route Route) bool {
	last := o.Access.restore.Load()
	if last == nil || r.URL.Path != "/admin/jobs/"+last.job || o.Access.Closed != "" {
		return false
	}
	earlier := *o
	earlier.Access = last.rules
	_, refused := earlier.authorize(r, route, false)
	return refused == nil
}
