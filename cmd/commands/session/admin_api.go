package session

import (
	"crypto/tls"
	"encoding/base64"
	"net/url"
	"strings"

	"github.com/chronik-go/chronik/actors/admin/client/nodeapi"
	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/config"
)

// NodeFlags are those of Flags that apply to a command which uses only the HTTP listener.
type NodeFlags struct {
	AdminURL     *string `name:"admin-url" group:"where" placeholder:"URL" help:"Ask the HTTP listener at this address, such as https://node-1.example:10001."`
	Profile      *string `name:"profile" group:"where" placeholder:"NAME" help:"Take all of this from ~/.config/chronik/profiles.toml ($CHRONIK_PROFILE)."`
	User         *string `short:"u" name:"user" group:"where" placeholder:"NAME" help:"Log in as this user ($CHRONIK_USER); the password comes from $CHRONIK_PASSWORD, --password-file or a question."`
	PasswordFile *string `name:"password-file" group:"where" placeholder:"FILE" help:"File with the password in its first line."`
	Mechanism    *string `name:"mechanism" group:"where" placeholder:"NAME" help:"OAUTHBEARER logs in with a token in place of the password."`
	CA           *string `name:"ca" group:"where" placeholder:"FILE" help:"Authority that signed the server's certificate, if this machine does not know it."`
	Cert         *string `name:"cert" group:"where" placeholder:"FILE" help:"Certificate to show to the server."`
	Key          *string `name:"cert-key" group:"where" placeholder:"FILE" help:"Key of the certificate, if that file lacks it."`
}

// Connect returns a client for the HTTP listener that the flags or a profile name, or else for that of the
// node whose settings local returns. The argument file is the value of --config, or nil.
func (f *NodeFlags) Connect(
	world World, file *string, local func() (config.Config, error),
) (*nodeapi.Client, error) {
	s := New(world, &Flags{
		Config: file, AdminURL: f.AdminURL, Profile: f.Profile, User: f.User, PasswordFile: f.PasswordFile,
		Mechanism: f.Mechanism, CA: f.CA, Cert: f.Cert, Key: f.Key,
	})
	if s.flags.clusterFlagCount() > 1 {
		return nil, ops.Misuse("--profile and --config each say where the cluster is: give one of them")
	}
	s.target = new(target)
	if file == nil {
		// A profile without admin_url is about Kafka listeners, maybe of another cluster than the local node's.
		switch found, err := findCluster(s.flags, s.Environ); {
		case err != nil && f.Profile != nil:
			return nil, err
		case err != nil && config.Path(s.Environ) == "":
			s.Note("no profile is used: %v", err)
		case err == nil && (f.Profile != nil || found.AdminURL != ""):
			s.target = found
		}
	}
	if s.target.override(s.flags, s.Environ); s.target.AdminURL == "" && f.Profile == nil {
		settings, err := local()
		if err != nil {
			return nil, err
		}
		s.target.settings = &settings
	}
	return s.Node()
}

// Node returns a client for the HTTP listener that an admin URL or the configuration of a node names.
func (s *Session) Node() (*nodeapi.Client, error) {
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
		return s.nodeAt(t.AdminURL)
	case t.settings == nil:
		return nil, ops.Misuse("this asks the HTTP listener of a node: give the configuration of the node with " +
			"-c FILE, or its address with --admin-url or as admin_url of the profile")
	}
	return s.configuredNode(t.settings, s.flags.User != nil || s.flags.Mechanism != nil)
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
		return nil, err
	}
	if t.Cert != "" {
		own, err := t.httpsConfig("")
		if err != nil {
			return nil, err
		}
		node.PreferCertificate(&own.Certificates[0])
	}
	needed := asUser || settings.HasLogins() && settings.Admin.RequireLogin
	return node, s.logInTo(node, needed && settings.Admin.APIKey == "")
}

func (s *Session) nodeAt(address string) (*nodeapi.Client, error) {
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
	key := secretVariable(s.Environ, "CHRONIK_ADMIN_API_KEY")
	node := nodeapi.At(strings.TrimRight(at.String(), "/"), key, encryption)
	return node, s.logInTo(node, key == "")
}

// httpsConfig returns the TLS settings of --ca and --cert, without those of any Kafka listener.
func (t *target) httpsConfig(host string) (*tls.Config, error) {
	files := target{Profile: Profile{TLS: true, CA: t.CA, Cert: t.Cert, Key: t.Key}}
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
	node.LogIn(func() (string, error) {
		t := s.target
		if mechanism != config.OAuthBearer && strings.Contains(t.User, ":") {
			return "", ops.Misuse("user %q cannot log in over HTTP, which allows no colon in a name", t.User)
		}
		s.prompting.Lock()
		defer s.prompting.Unlock()
		if err := s.findPassword(); err != nil {
			return "", err
		}
		if mechanism == config.OAuthBearer {
			return "Bearer " + strings.TrimSpace(t.Password), nil
		}
		return "Basic " + base64.StdEncoding.EncodeToString([]byte(t.User+":"+t.Password)), nil
	}, preemptive)
	return nil
}
