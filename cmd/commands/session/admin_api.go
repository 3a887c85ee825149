package session

import (
	"crypto/tls"
	"encoding/base64"
	"net/url"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// Node returns a client for the HTTP listener of a node of the selected cluster.
func (s *Session) Node() (*nodeapi.Client, error) {
	node, err := s.findNode()
	return node, err
}

func (s *Session) findNode() (*nodeapi.Client, error) {
	if s.Ask != nil {
		return s.Ask()
	}
	t, err := s.where()
	switch {
	case err != nil:
		return nil, err
	case t.AdminURL != "" && s.flags.Config != nil:
		return nil, ops.Misuse("--admin-url and --config each say which node to ask: give one of them")
	case t.AdminURL != "":
		return s.nodeAt(t.AdminURL, true)
	case t.settingsErr != nil:
		return nil, t.settingsErr
	case t.settings != nil:
		return s.configuredNode(t.settings, s.flags.logsIn())
	}
	return s.discoverNode()
}

// HasAdminURL reports whether Node goes by an admin URL.
func (s *Session) HasAdminURL() bool {
	t, err := s.where()
	return err == nil && t.AdminURL != ""
}

// NodeOf returns a client for the HTTP listener of the node that has these settings. It is for a command
// that needs --user for its Kafka requests, so it logs in only if the node does not trust local callers.
func (s *Session) NodeOf(settings *config.Config) (*nodeapi.Client, error) {
	return s.configuredNode(settings, false)
}

// configuredNode returns the client of NodeOf. With asUser it logs in even if the node would trust it.
func (s *Session) configuredNode(settings *config.Config, asUser bool) (*nodeapi.Client, error) {
	t, err := s.where()
	if err != nil {
		return nil, err
	}
	node, err := nodeapi.New(*settings, t.CA)
	if err != nil {
		return nil, ops.Misuse("%v", err)
	}
	if t.Cert != "" || t.file.TLS != nil && len(t.file.TLS.Certificates) > 0 {
		own, err := t.httpsConfig("")
		if err != nil {
			return nil, err
		}
		node.PreferCertificate(&own.Certificates[0])
	}
	needed := asUser || settings.HasLogins() && settings.Admin.RequireLogin
	return node, s.logInTo(node, needed && settings.Admin.APIKey == "")
}

// nodeAt returns a client for a URL. With asUser it logs in even if the node would trust it.
func (s *Session) nodeAt(address string, asUser bool) (*nodeapi.Client, error) {
	at, err := url.Parse(strings.TrimSpace(address))
	if err != nil || at.Scheme != "http" && at.Scheme != "https" || at.Hostname() == "" ||
		at.User != nil || at.RawQuery != "" || at.Fragment != "" {
		// The address is not repeated, since it may contain a password.
		return nil, ops.Misuse("the admin URL has to be like https://HOST:PORT, without a user or parameters")
	}
	encryption, err := s.target.httpsConfig(at.Hostname())
	if err != nil {
		return nil, err
	}
	const keyVariable, fileVariable = "CHRONIK_ADMIN_API_KEY", "CHRONIK_ADMIN_API_KEY_FILE"
	key, file := secretVariable(s.Environ, keyVariable), config.Variable(s.Environ, fileVariable)
	if key != "" && file != "" {
		return nil, ops.Misuse("%s is given together with %s; keep one of them", fileVariable, keyVariable)
	}
	if err := readSecret(fileVariable, config.FilePath(file, s.Environ), &key); err != nil {
		return nil, err
	}
	node := nodeapi.At(strings.TrimRight(at.String(), "/"), key, encryption)
	return node, s.logInTo(node, asUser && key == "")
}

// httpsConfig returns the TLS settings of --ca and --cert, without those of any Kafka listener.
func (t *target) httpsConfig(host string) (*tls.Config, error) {
	files := target{Profile: Profile{TLS: true, CA: t.CA, Cert: t.Cert, Key: t.Key}, file: t.file}
	forHost, err := files.encryption()
	if err != nil {
		return nil, err
	}
	return forHost(host), nil
}

// logInTo gives a client the session's password or token, if there is one.
func (s *Session) logInTo(node *nodeapi.Client, preemptive bool) error {
	mechanism, logsIn, err := s.mechanism()
	if !logsIn {
		return err
	}
	node.LogIn(func() (string, error) { return s.authorization(mechanism) },
		preemptive && mechanism != config.GSSAPI)
	return nil
}

// authorization returns the session's password or token as the value of an Authorization header.
func (s *Session) authorization(mechanism string) (string, error) {
	t := s.target
	if mechanism == config.GSSAPI {
		return "", ops.Misuse(noKerberosOverHTTP)
	}
	if mechanism != config.OAuthBearer && strings.Contains(t.User, ":") {
		return "", ops.Misuse("user %q cannot log in over HTTP, which allows no colon in a name", t.User)
	}
	s.prompting.Lock()
	defer s.prompting.Unlock()
	if err := s.findPassword(); err != nil {
		return "", err
	}
	if mechanism == config.OAuthBearer {
		token, err := t.token(s.Context)
		return "Bearer " + token, err
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(t.User+":"+t.Password)), nil
}
