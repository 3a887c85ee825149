package admin

import (
	"context"
	"crypto/sha256"
	"net/http"
)

// restoreAccess has the access rules under which the latest restore of the whole cluster was begun. That
// restore may turn on ACLs or admin.require_login, or replace the password of the first user, and its caller
// still has to learn the result.
type restoreAccess struct {
	job   string
	rules Access
	login [sha256.Size]byte // the passwordDigest of the request that began the restore
}

// passwordDigest returns the digest of the user name and password of a request, and zero if it has none.
func passwordDigest(r *http.Request) (digest [sha256.Size]byte) {
	if _, _, has := r.BasicAuth(); has {
		digest = sha256.Sum256([]byte(r.Header.Get("Authorization")))
	}
	return digest
}

// keepingAccess returns options whose Job remembers the present access rules for the job that it starts.
func (o *Options) keepingAccess(r *http.Request) *Options {
	next, rules := *o, o.Access.current()
	var login [sha256.Size]byte
	if callerOf(r).Principal != "" { // The password was checked, unlike one beside the API key.
		login = passwordDigest(r)
	}
	if rules.Env != nil {
		env := *rules.Env
		env.Settings.Access, env.ClusterAccess = *rules.Env.Access(), nil
		rules.Env = &env
	}
	next.Job = func(ctx context.Context, request any) (Job, error) {
		job, err := o.Job(ctx, request)
		if last := rules.restore.Load(); err == nil && (last == nil || last.job != job.ID) {
			rules.restore.Store(&restoreAccess{job.ID, rules, login})
		}
		return job, err
	}
	return &next
}

// polledRestore returns the access to the restore whose progress a request asks for, or nil.
func (o *Options) polledRestore(r *http.Request) *restoreAccess {
	last := o.Access.restore.Load()
	if last == nil || r.URL.Path != "/admin/jobs/"+last.job || o.Access.Closed != "" {
		return nil
	}
	return last
}

// pollsOwnRestore reports whether a request asks for the progress of the restore, with the password that
// began it. That password is not checked again, since each poll would count as a failed login.
func (o *Options) pollsOwnRestore(r *http.Request) bool {
	last := o.polledRestore(r)
	return last != nil && last.login != [sha256.Size]byte{} && last.login == passwordDigest(r) &&
		!last.rules.lacksTLS(r)
}

// pollsRestore reports whether a request asks for the progress of the restore, and passes its access rules.
func (o *Options) pollsRestore(r *http.Request, route Route) bool {
	last := o.polledRestore(r)
	if last == nil {
		return false
	}
	earlier := *o
	earlier.Access = last.rules
	_, refused := earlier.authorize(r, route, false)
	return refused == nil
}
