package settings

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
)

// tlsFindings are the result of checking the certificate files of a configuration.
type tlsFindings struct {
	fatal    []config.Problem // A node would not start.
	problems []config.Problem // A node would start and list them in its status.
	notes    []string
}

// checkTLS checks the certificate files as a start does.
func checkTLS(settings *config.Config) (found tlsFindings) {
	for _, one := range settings.Listeners {
		key := fmt.Sprintf("listener %s: tls", one.Name)
		found.checkEndpoint(key, tlsfiles.Listener(&one))
		if _, err := certs.ParsePrincipalRules(one.TLS.Names); err != nil {
			found.refuse(key+".names", err)
		}
	}
	if settings.Bind.Metrics != config.Off {
		found.checkEndpoint("admin.tls", tlsfiles.Admin(settings))
		if _, err := certs.ParsePrincipalRules(settings.Admin.TLS.Names); err != nil {
			found.refuse("admin.tls.names", err)
		}
	}
	if settings.Registry.IsOn() {
		found.checkEndpoint("registry.tls", tlsfiles.Registry(settings))
		if _, err := certs.ParsePrincipalRules(settings.Registry.TLS.Names); err != nil {
			found.refuse("registry.tls.names", err)
		}
	}
	if settings.Bind.Raft != "" {
		found.checkEndpoint("peer_tls", tlsfiles.Peers(settings))
	}
	for _, file := range tlsfiles.CAFiles(settings) {
		switch monitor, err := certs.MonitorCAs(file.Path, certs.Options{}); {
		case err == nil:
			found.collect(file.Setting, monitor)
		case file.Optional:
			found.notes = append(found.notes, file.Setting+": "+err.Error())
		default:
			found.refuse(file.Setting, err)
		}
	}
	return found
}

func (f *tlsFindings) checkEndpoint(key string, endpoint tlsfiles.Endpoint) {
	if endpoint.Files.Cert == "" {
		return
	}
	endpoint.Options.Strict = true
	if reloader, err := certs.Open(endpoint.Files, endpoint.Options); err != nil {
		f.refuse(key, err)
	} else {
		f.collect(key, reloader.Monitor)
	}
}

func (f *tlsFindings) refuse(key string, err error) {
	f.fatal = append(f.fatal, config.Problem{Key: key, Reason: err.Error()})
}

// collect takes the status of a monitor, and closes the monitor.
func (f *tlsFindings) collect(key string, monitor *certs.Monitor) {
	defer monitor.Close()
	status := monitor.Status()
	for _, text := range status.Problems {
		f.problems = append(f.problems, config.Problem{Key: key, Reason: text})
	}
	for _, text := range status.Warnings {
		f.notes = append(f.notes, key+": "+text)
	}
}
