package broker

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// watchCertificate loads the certificate of a listener, and reloads it on every change until the node stops.
func (a *Actor) watchCertificate(endpoint tlsfiles.Endpoint) (*certs.Reloader, error) {
	endpoint.Options.Log, endpoint.Options.Metrics = a.options.Log, a.security.metrics
	reloader, err := certs.Open(endpoint.Files, endpoint.Options)
	if err == nil {
		a.security.certMonitors = append(a.security.certMonitors, reloader.Monitor)
	}
	return reloader, err
}

// monitorCAFiles watches the expiry of the CAs with which the node verifies servers. Whether an unusable file
// stops the node is decided by the part that needs the file.
func (a *Actor) monitorCAFiles() {
	for _, file := range tlsfiles.CAFiles(&a.options.Config) {
		options := certs.Options{Listener: file.Setting, Log: a.options.Log, Metrics: a.security.metrics}
		monitor, err := certs.MonitorCAs(file.Path, options)
		if err != nil {
			a.options.Log.Warn().Err(err).Str("setting", file.Setting).Msg("the expiry of a CA file is not watched")
			continue
		}
		a.security.certMonitors = append(a.security.certMonitors, monitor)
	}
}

// reportCertificates adds the certificates of a node to its status.
func reportCertificates(status *admin.Status, monitors []*certs.Monitor) {
	for _, monitor := range monitors {
		found, prefix := monitor.Status(), fmt.Sprintf("node %d, %s: ", status.NodeID, monitor.Name())
		for _, one := range found.Expiries {
			status.Certificates = append(status.Certificates,
				admin.Certificate{Listener: one.Name, Ends: one.Ends, File: one.File, Subject: one.Subject})
		}
		for _, text := range found.Warnings {
			status.Warnings = append(status.Warnings, prefix+text)
		}
		for _, text := range found.Problems {
			status.AccessProblems = append(status.AccessProblems, prefix+text)
		}
		if found.Refused != "" {
			status.AccessProblems = append(status.AccessProblems,
				prefix+"changed certificate files are refused, and the earlier ones stay in use: "+found.Refused)
		}
	}
}
