package cert

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/pki"
	"github.com/chronik-go/chronik/internal/show"
)

// nodeFolder is where the manual's configuration expects the files on a node.
const nodeFolder = "/etc/chronik/"

// report is what every subcommand prints.
type report struct {
	Certificates []pki.Certificate `json:"certificates"`
	Stage        pki.Stage         `json:"stage,omitempty"`
	Copy         []delivery        `json:"copy,omitempty"`
	Next         string            `json:"next,omitempty"`
}

// delivery is a file that the operator has to copy.
type delivery struct {
	File string `json:"file"`
	To   string `json:"to"`
	As   string `json:"as,omitempty"` // the usual path on a node
}

func copyCAs(d *pki.Directory) []delivery {
	return []delivery{
		{d.CAFile(), "every node", nodeFolder + "ca.pem"}, copyCRL(d), {d.CAFile(), "every client", ""},
	}
}

func copyCRL(d *pki.Directory) delivery {
	return delivery{d.CRLFile(), "every node", nodeFolder + "crl.pem"}
}

func copyCertificates(certificates []pki.Certificate) (all []delivery) {
	for _, one := range certificates {
		all = append(all, deliver(one, one.File, "node.pem"))
	}
	return all
}

// copyAll lists all that a new node or client needs.
func copyAll(d *pki.Directory, certificates []pki.Certificate) (all []delivery) {
	for _, one := range certificates {
		all = append(all, deliver(one, d.CAFile(), "ca.pem"), deliver(one, one.File, "node.pem"))
		if one.KeyFile != "" {
			all = append(all, deliver(one, one.KeyFile, "node.key"))
		}
	}
	return all
}

// deliver addresses a file to the holder of a certificate.
func deliver(holder pki.Certificate, file, nameOnNode string) delivery {
	name := strings.TrimSuffix(filepath.Base(holder.File), ".pem")
	if holder.Kind == pki.Client {
		return delivery{file, "the client " + name, ""}
	}
	if host := strings.TrimPrefix(holder.Subject, "CN="); slices.Contains(holder.Hosts, host) {
		name = host
	}
	return delivery{file, name, nodeFolder + nameOnNode}
}

func (r report) print(s *session.Session, now time.Time) error {
	for _, one := range r.Certificates {
		if one.Written && one.EndsWithCA {
			s.Note("Warning: %s is valid only until its CA expires; cert replace-ca replaces the CA", one.File)
		}
	}
	if s.JSON {
		return s.Value(r)
	}
	table := s.Table("FILE", "KIND", "FOR", "SIGNED BY", "VALID UNTIL", "STATE")
	for _, one := range r.Certificates {
		table.Row(one.File, string(one.Kind), cmp.Or(strings.Join(one.Hosts, ","), one.Subject), one.Issuer,
			one.NotAfter.Format(time.DateOnly), stateOf(one, now))
	}
	err := table.End()
	if len(r.Copy) > 0 {
		err = cmp.Or(err, s.Line(""))
	}
	for _, one := range r.Copy {
		line := "Copy " + one.File + " to " + one.To
		if one.As != "" {
			line += " as " + one.As
		}
		err = cmp.Or(err, s.Line("%s", show.Text(line)))
	}
	if r.Next != "" {
		err = cmp.Or(err, s.Line("\n%s", r.Next))
	}
	return err
}

func stateOf(one pki.Certificate, now time.Time) string {
	switch {
	case one.Written:
		return "written"
	case one.Revoked:
		return "revoked"
	case one.Untrusted:
		return "not from this CA"
	case now.After(one.NotAfter):
		return "expired"
	case now.Before(one.NotBefore):
		return "not valid yet"
	}
	return show.Counted(int(one.NotAfter.Sub(now)/pki.Day), "day", "days") + " left"
}
