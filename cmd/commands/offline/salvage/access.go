package salvage

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/storage/vfs"
)

// ErrAccessLost is the error of Salvage if Report.AccessLost is set, and Options.AcceptLostAccess is not.
var ErrAccessLost = errors.New("nothing was changed: the lost metadata may have kept somebody out, by a " +
	"deny rule, a deleted user, a new password or a setting. Restore the files, or add --accept-lost-access " +
	"and keep clients away until you have checked users, ACLs and settings")

// finalImage is the policy.Metadata of a stopped node.
type finalImage struct{ image *image.Image }

func (f finalImage) Image() *image.Image { return f.image }
func (finalImage) CaughtUp() bool        { return true }

// reportAccess decides whether lost metadata may let somebody in. Nothing tells what the lost commands were,
// so any trace of access control counts. Removing all users would not make up for a lost setting.
func (p *plan) reportAccess() {
	s := p.image.Snapshot()
	p.report.AccessLost = len(s.Credentials)+len(s.Acls)+len(s.Members)+len(s.Tokens) > 0 ||
		p.hasLogins() || p.damageNamesPrincipal() || p.hasLostHome
	if !p.report.AccessLost {
		p.note("the node will let every client in: no trace of users, logins or ACLs was found")
		return
	}
	var users []string
	for _, credential := range s.Credentials {
		users = append(users, credential.User)
	}
	p.note("somebody who was kept out may get in, so a salvage needs --accept-lost-access; ACLs that remain: "+
		"%d; users that remain: %s", len(s.Acls), cmp.Or(strings.Join(slices.Compact(users), ", "), "none"))
}

func (p *plan) hasLogins() bool {
	if p.Settings == nil {
		return false
	}
	state := policy.NewView(*p.Settings, false, finalImage{p.image}).State()
	return p.Settings.HasLogins() || state.HasLogins() || state.Err != nil
}

// damageNamesPrincipal finds ACLs of which nothing is intact, not even the command that turned them on.
func (p *plan) damageNamesPrincipal() bool {
	const maxSnapshotBytes = 1 << 30
	var remains [][]byte
	for _, name := range p.stored.Damaged {
		data, _ := vfs.ReadFile(p.view, name, maxSnapshotBytes) // An unreadable file has no trace.
		remains = append(remains, data)
	}
	for _, hole := range p.group(image.MetadataGroup).Holes {
		for _, e := range hole.Remains {
			remains = append(remains, e.Data)
		}
	}
	return slices.ContainsFunc(remains, func(data []byte) bool {
		return bytes.Contains(data, []byte("User:")) || bytes.Contains(data, []byte("Group:"))
	})
}
