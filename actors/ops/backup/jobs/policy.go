package jobs

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
)

var errNoPolicy = errors.New("the settings of this backup can be restored as soon as all nodes have " +
	"started with this version or a newer one")

// savedPolicy returns the settings of the cluster for a backup.
func (n *Node) savedPolicy(i *image.Image) (all []manifest.Setting) {
	for _, saved := range n.Policy.State().Save(i) {
		all = append(all, manifest.Setting(saved))
	}
	return all
}

func (n *Node) restorationOf(m *manifest.Manifest) policy.Restoration {
	var all []policy.Saved
	for _, setting := range m.Settings {
		all = append(all, policy.Saved(setting))
	}
	return n.Policy.State().Restore(n.Env.Image(), all)
}

// planPolicy reports what becomes of the settings of the cluster, and gives the planner the defaults that
// will apply. It waits for a cluster that has just formed to store its policy.
func (r *restore) planPolicy(ctx context.Context, p *planner) error {
	plan := r.restorationOf(p.backup)
	for wait := (retrier{limit: requestTimeout}); plan.Changed && !plan.State.IsStored(); {
		if !wait.pause(ctx) {
			return errNoPolicy
		}
		plan = r.restorationOf(p.backup)
	}
	if plan.Changed {
		p.layers = p.layers.WithPolicy(plan.State.Static)
	}
	for _, name := range plan.Omitted {
		delete(p.backup.Defaults, name)
	}
	r.noteAll("These settings of the cluster were in no file, and come back", plan.Restored)
	r.noteAll("These settings do not come back; config set applies them", plan.Skipped)
	r.noteAll("These settings protect less than in the old cluster", plan.Weaker)
	if len(p.backup.ACLs)+len(p.backup.Tenants) > 0 && !plan.State.Config.Access.ACLs {
		r.note("This node does not enforce ACLs, so those of the backup have no effect until access.acls is on.")
	}
	return nil
}

func (r *restore) noteAll(sentence string, phrases []string) {
	if len(phrases) > 0 {
		r.note("%s: %s.", sentence, strings.Join(phrases, ", "))
	}
}

// restorePolicy comes after the users and ACLs, without which nobody could log in and repeat the restore.
func (r *restore) restorePolicy(ctx context.Context) error {
	for wait := (retrier{limit: stallTimeout}); ; {
		plan := r.restorationOf(r.backup)
		if !plan.Changed {
			return nil
		}
		err := r.submitWithRetry(ctx, plan.State.Request())
		if err == nil {
			return nil
		}
		if protocol.CodeOf(err) != protocol.InvalidUpdateVersion || !wait.pause(ctx) {
			return fmt.Errorf("restore the settings of the cluster: %w", err)
		}
	}
}
