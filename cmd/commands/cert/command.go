package cert

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/pki"
)

// maxDays is the longest lifetime, a hundred years.
const maxDays = 36500

// Command is chronik-server cert.
type Command struct {
	CA        caCommand      `cmd:"" name:"ca" help:"Create a private certificate authority (CA), unless the folder has one."`
	Node      nodeCommand    `cmd:"" help:"Create a key and a certificate for each node. An existing certificate only gains hosts."`
	Client    clientCommand  `cmd:"" help:"Create a key and a certificate for each client, with which it cannot act as a node."`
	Renew     renewCommand   `cmd:"" help:"Sign certificates again, for the same keys. For a new key, delete both files and create them again."`
	Revoke    revokeCommand  `cmd:"" help:"Revoke all certificates of nodes or clients for good, by adding them to crl.pem."`
	Show      showCommand    `cmd:"" help:"Show the certificates of the folder, or those of any PEM files."`
	ReplaceCA replaceCommand `cmd:"" name:"replace-ca" help:"Replace the CA of a running cluster, in the steps add, switch and finish. Each says what to copy where."`
}

// folder has the flags of all subcommands.
type folder struct {
	Dir  string `name:"dir" default:"certs" placeholder:"DIR" help:"Folder of the CA and its certificates (default ./certs)."`
	JSON bool   `name:"json" help:"Print JSON, for programs."`
}

// Where returns the flags of a session that does not connect.
func (f *folder) Where() *session.Flags { return &session.Flags{JSON: f.JSON} }

// run opens the folder, and prints the report of an operation.
func (f *folder) run(
	s *session.Session, open func(string, time.Time) (*pki.Directory, error),
	operation func(*pki.Directory) (report, error),
) error {
	if f.Dir == "" {
		return ops.Misuse("--dir is empty")
	}
	now := time.Now()
	d, err := open(f.Dir, now)
	if err != nil {
		return err
	}
	result, err := operation(d)
	d.Close()
	if _, isName := errors.AsType[pki.NameError](err); isName {
		return ops.Misuse("%v", err)
	} else if err != nil {
		return err
	}
	result.Stage = d.Stage()
	return result.print(s, now)
}

// lifetimeOf converts --days. It returns 0 if the flag is not given, which selects the default.
func lifetimeOf(flag *int) (time.Duration, error) {
	switch {
	case flag == nil:
		return 0, nil
	case *flag < 1 || *flag > maxDays:
		return 0, ops.Misuse("--days is %d; it takes 1 to %d", *flag, maxDays)
	}
	return time.Duration(*flag) * pki.Day, nil
}

type caCommand struct {
	folder

	Days *int `name:"days" placeholder:"N" help:"Days for which a new CA is valid (default 3650)."`
}

func (c *caCommand) Run(s *session.Session) error {
	lifetime, err := lifetimeOf(c.Days)
	if err != nil {
		return err
	}
	return c.run(s, pki.Create, func(d *pki.Directory) (report, error) {
		cas, err := d.CreateCA(lifetime)
		return report{
			Certificates: cas, Copy: copyCAs(d),
			Next: "Keep the CA's key off the nodes. cert node and cert client create certificates.",
		}, err
	})
}

type nodeCommand struct {
	folder

	Hosts []string `arg:"" name:"host" help:"Host name or IP address by which clients and the other nodes reach a node; one for each node."`
	Also  []string `name:"also" placeholder:"HOST" help:"Further hosts or IP addresses that each of these certificates names."`
	Days  *int     `name:"days" placeholder:"N" help:"Days for which a new certificate is valid (default 365)."`
}

func (c *nodeCommand) Run(s *session.Session) error {
	lifetime, err := lifetimeOf(c.Days)
	if err != nil {
		return err
	}
	return c.run(s, pki.Open, func(d *pki.Directory) (report, error) {
		issued, err := d.IssueNodes(c.Hosts, c.Also, lifetime)
		return report{
			Certificates: issued, Copy: copyAll(d, issued),
			Next: "On each node, let the account of the service read the key, and nobody else.",
		}, err
	})
}

type clientCommand struct {
	folder

	Names []string `arg:"" name:"name" help:"Common name of a client. Without rules for names, ann is the principal User:CN=ann."`
	Days  *int     `name:"days" placeholder:"N" help:"Days for which a new certificate is valid (default 365)."`
}

func (c *clientCommand) Run(s *session.Session) error {
	lifetime, err := lifetimeOf(c.Days)
	if err != nil {
		return err
	}
	return c.run(s, pki.Open, func(d *pki.Directory) (report, error) {
		issued, err := d.IssueClients(c.Names, lifetime)
		return report{Certificates: issued, Copy: copyAll(d, issued)}, err
	})
}

type renewCommand struct {
	folder

	Names []string `arg:"" optional:"" name:"name" help:"Host of a node, or name of a client (default: all)."`
	Days  *int     `name:"days" placeholder:"N" help:"Days for which the certificates are valid (default: as many as before)."`
}

func (c *renewCommand) Run(s *session.Session) error {
	lifetime, err := lifetimeOf(c.Days)
	if err != nil {
		return err
	}
	return c.run(s, pki.Open, func(d *pki.Directory) (report, error) {
		renewed, err := d.Renew(c.Names, lifetime)
		return report{
			Certificates: renewed, Copy: copyCertificates(renewed),
			Next: "The keys are the same, and nodes need no restart.",
		}, err
	})
}

type revokeCommand struct {
	folder

	Names []string `arg:"" name:"name" help:"Host of a node, or name of a client."`
}

func (c *revokeCommand) Run(s *session.Session) error {
	return c.run(s, pki.Open, func(d *pki.Directory) (report, error) {
		revoked, err := d.Revoke(c.Names)
		return report{
			Certificates: revoked, Copy: []delivery{copyCRL(d)},
			Next: "A node refuses them once it has this file, wherever a setting crl names it. It needs no restart.",
		}, err
	})
}

type showCommand struct {
	folder

	Files []string `arg:"" optional:"" name:"file" help:"PEM file to show in place of the folder."`
}

func (c *showCommand) Run(s *session.Session) error {
	if len(c.Files) == 0 {
		return c.run(s, pki.Open, func(d *pki.Directory) (report, error) {
			all, err := d.List()
			return report{Certificates: all, Next: nextStep[d.Stage()]}, err
		})
	}
	var all report
	for _, path := range c.Files {
		found, err := pki.Describe(path)
		if err != nil {
			return err
		}
		all.Certificates = append(all.Certificates, found...)
	}
	return all.print(s, time.Now())
}

type replaceCommand struct {
	folder

	Step string `arg:"" name:"step" enum:"add,switch,finish" help:"add appends a new CA to ca.pem, switch signs all certificates with it, and finish removes the old CA."`
	Days *int   `name:"days" placeholder:"N" help:"Days for which the new CA is valid, with add (default 3650)."`
}

// nextStep says how a replacement goes on. Only the operator knows whether the files have arrived.
var nextStep = map[pki.Stage]string{
	pki.Added:    "When every node and client has the new ca.pem, run cert replace-ca switch.",
	pki.Switched: "When every node and client has its new certificate, run cert replace-ca finish.",
}

func (c *replaceCommand) Run(s *session.Session) error {
	lifetime, err := lifetimeOf(c.Days)
	if err != nil {
		return err
	}
	if c.Days != nil && c.Step != "add" {
		return ops.Misuse("--days is the lifetime of the new CA, so it belongs to the step add")
	}
	return c.run(s, pki.Open, func(d *pki.Directory) (report, error) {
		switch c.Step {
		case "add":
			cas, err := d.AddCA(lifetime)
			return report{Certificates: cas, Copy: copyCAs(d), Next: nextStep[d.Stage()]}, err
		case "switch":
			all, err := d.SwitchCA()
			return report{Certificates: all, Copy: copyCertificates(all), Next: nextStep[d.Stage()]}, err
		}
		cas, err := d.RemoveOldCA()
		return report{
			Certificates: cas, Copy: copyCAs(d),
			Next: "When every node and client has this ca.pem, the old CA is no longer trusted.",
		}, err
	})
}
