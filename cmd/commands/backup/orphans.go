package backup

import (
	"fmt"
	"net/http"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/show"
)

// orphans lists the objects that the cluster does not use, and removes exactly those if it is told to.
func (b *Backup) orphans(s *session.Session, node *nodeapi.Client) error {
	found, err := run[jobs.Orphans](s, node, call{method: http.MethodGet, path: "/admin/orphans"})
	if err != nil {
		return err
	}
	var bytes int64
	for _, one := range found.Objects {
		bytes += one.Bytes
	}
	sum := fmt.Sprintf("%s with %s", counted(len(found.Objects), "object"), show.Bytes(bytes))
	if err := printOrphans(s, found); err != nil {
		return err
	}
	if b.Remove && len(found.Objects) > 0 {
		question := "Remove " + sum + " for good? They may be the last copy of their records."
		if err := s.Confirm(b.Yes, question); err != nil {
			return err
		}
		remove := call{http.MethodPost, "/admin/orphans/remove", admin.RemoveOrphans{Digest: found.Digest}}
		if found, err = run[jobs.Orphans](s, node, remove); err != nil {
			return err
		}
	}
	switch {
	case s.JSON:
		return s.Value(found)
	case found.Removed:
		return s.Line("removed %s", sum)
	case len(found.Objects) == 0:
		return s.Line("%s has no orphans", show.Text(found.Bucket))
	}
	return s.Line("%s in %s; --remove removes them", sum, show.Text(found.Bucket))
}

func printOrphans(s *session.Session, found *jobs.Orphans) error {
	if s.JSON || len(found.Objects) == 0 {
		return nil
	}
	table := s.Table("OBJECT", "SIZE", "REASON")
	for _, one := range found.Objects {
		table.Row(one.Name, show.Right(show.Bytes(one.Bytes)), one.Reason)
	}
	return table.End()
}
