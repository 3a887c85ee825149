package certs

import (
	"bytes"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
)

// MonitorCAs reports the expiry of the CAs with which the node verifies a server, such as that of the bucket.
// Options.Listener is the name of the setting. The clients of such servers read the file when the node
// starts, so the status keeps describing that content, and warns when the file has changed.
func MonitorCAs(path string, options Options) (*Monitor, error) {
	file, err := pemfile.ReadRegular(path)
	if err != nil {
		return nil, err
	}
	bundle, err := file.Bundle(pemfile.Servers)
	if err != nil {
		return nil, err
	}
	m, opened := newMonitor(&options), time.Now()
	examine := func() {
		var status Status
		// Nothing renews these CAs without a restart, so they are announced for the whole of warnBefore.
		status.addCAs(options.Listener, path, bundle, nil, warnBefore*warnPartOfLifetime, opened, time.Now())
		current, err := pemfile.ReadRegular(path)
		if err == nil && !bytes.Equal(current.Text, file.Text) {
			if _, err = current.Bundle(pemfile.Servers); err == nil {
				status.Warnings = append(status.Warnings, path+" has changed; restart the node to use it")
			}
		}
		if err != nil {
			status.Refused = err.Error()
		}
		m.publish(status)
	}
	examine()
	m.start(examine)
	return m, nil
}
