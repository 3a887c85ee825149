package session

import (
	"cmp"
	"net"
	"strings"

	"github.com/chronik-go/chronik/actors/admin/client/nodeapi"
	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/redact"
)

const (
	defaultServer = "127.0.0.1:9092"
	defaultPort   = "9092"
)

// target holds the resolved addresses and credentials of a cluster.
type target struct {
	Profile
	settings *config.Config   // of the node that was named by its configuration
	source   *config.Source   // where they are from
	listener *config.Listener // the listener of that node to take
}

// findTarget decides by flags, environment and profiles.
func findTarget(flags *Flags, environ []string) (*target, error) {
	if flags.clusterFlagCount() > 1 {
		return nil, ops.Misuse("--server, --profile and --config each say where the cluster is: give one of them")
	}
	found, err := findCluster(flags, environ)
	if err != nil {
		return nil, err
	}
	found.override(flags, environ)
	if found.settings != nil {
		if err := found.chooseListener(); err != nil {
			return nil, err
		}
	}
	for i, server := range found.Server {
		if found.Server[i], err = hostPort(server); err != nil {
			return nil, err
		}
	}
	return found, nil
}

func findCluster(flags *Flags, environ []string) (*target, error) {
	server, profile := config.Variable(environ, "CHRONIK_SERVER"), config.Variable(environ, "CHRONIK_PROFILE")
	switch file := config.Path(environ); {
	case len(flags.Server) > 0:
		return &target{Profile: Profile{Server: flags.Server}}, nil
	case flags.Profile != nil:
		return ofProfile(*flags.Profile, environ)
	case flags.Config != nil:
		return ofNode(config.FilePath(*flags.Config, environ), environ)
	case flags.AdminURL != nil: // like --server, it does not get the password of a profile that is not named
		return &target{Profile: Profile{Server: strings.Split(cmp.Or(server, defaultServer), ",")}}, nil
	case server != "":
		return &target{Profile: Profile{Server: strings.Split(server, ",")}}, nil
	case profile != "":
		return ofProfile(profile, environ)
	case file != "":
		return ofNode(file, environ)
	}
	return ofProfile("", environ)
}

// ofProfile returns the named profile. Without a name it returns the default profile, or else the default
// address.
func ofProfile(name string, environ []string) (*target, error) {
	all, path, err := readProfiles(environ)
	if err != nil {
		return nil, err
	}
	if name = strings.TrimSpace(name); name == "" {
		if name = all.Use; name == "" {
			return &target{Profile: Profile{Server: []string{defaultServer}}}, nil
		}
	}
	one, err := all.named(name, path)
	if err == nil && len(one.Server) == 0 {
		err = ops.Misuse("%s: profile %s has no server", path, name)
	}
	return &target{Profile: one}, err
}

func ofNode(path string, environ []string) (*target, error) {
	settings, source, err := ReadSettings(path, environ)
	if err != nil {
		return nil, err
	}
	return &target{settings: settings, source: source}, nil
}

// ReadSettings returns the configuration of a node from its file and the environment, and what it was read
// from.
func ReadSettings(path string, environ []string) (*config.Config, *config.Source, error) {
	text, err := ReadSmall(path)
	if err != nil {
		return nil, nil, ops.Misuse("configuration file: %v", err)
	}
	source := config.Source{Path: path, Text: text, Environ: environ, Asking: true}
	settings, _, err := config.Load(source)
	if err != nil {
		return nil, nil, ops.Misuse("the configuration cannot be used: %v", err)
	}
	return &settings, &source, nil
}

// override replaces what the command line or the environment says otherwise.
func (t *target) override(flags *Flags, environ []string) {
	user := t.User
	if other := config.Variable(environ, "CHRONIK_USER"); other != "" {
		user = other
	}
	if flags.User != nil {
		user = *flags.User
	}
	if t.User != "" && user != t.User { // the password of a profile is that of its own user
		t.Password, t.PasswordFile = "", ""
	}
	t.User = user
	for given, place := range map[*string]*string{
		flags.Mechanism: &t.Mechanism, flags.PasswordFile: &t.PasswordFile,
		flags.CA: &t.CA, flags.Cert: &t.Cert, flags.Key: &t.Key, flags.AdminURL: &t.AdminURL,
	} {
		if given != nil {
			*place = *given
		}
	}
	for _, file := range []*string{&t.PasswordFile, &t.CA, &t.Cert, &t.Key} {
		*file = config.FilePath(*file, environ)
	}
	if password := secretVariable(environ, "CHRONIK_PASSWORD"); password != "" && flags.PasswordFile == nil {
		t.Password, t.PasswordFile = password, ""
	} else if flags.PasswordFile != nil {
		t.Password = ""
	}
	t.TLS = t.TLS || flags.TLS || t.CA != "" || t.Cert != ""
}

// chooseListener prefers a SASL listener if a user is given, and a listener without SASL otherwise.
func (t *target) chooseListener() error {
	refused := ops.Misuse("the node has no Kafka listener: bind.kafka is off, and there are no [[listeners]]")
	for _, wanted := range []bool{true, false} {
		for _, listener := range t.settings.KafkaListeners() {
			if fits := (len(listener.SASL) > 0) == (t.User != ""); fits != wanted {
				continue
			}
			address, err := nodeapi.Dialable("the address of listener "+listener.Name, listener.Bind)
			if err != nil {
				refused = err
				continue
			}
			t.Server, t.listener = []string{address}, &listener
			return nil
		}
	}
	return refused
}

// hostPort completes the address of a server.
func hostPort(text string) (string, error) {
	text = strings.TrimSpace(text)
	if shown := redact.URL(text); shown != text {
		return "", ops.Misuse("%q is not HOST:PORT; credentials have flags of their own", shown)
	}
	if _, rest, found := strings.Cut(text, "://"); found { // as some clients want it: PLAINTEXT://host:9092
		text = rest
	}
	if host, port, err := net.SplitHostPort(text); err == nil && host != "" && port != "" {
		return text, nil
	}
	unbracketed := strings.TrimSuffix(strings.TrimPrefix(text, "["), "]")
	if unbracketed == "" || strings.ContainsAny(unbracketed, "/ ") ||
		strings.Contains(unbracketed, ":") && net.ParseIP(unbracketed) == nil {
		return "", ops.Misuse("%q is not HOST:PORT", text)
	}
	return net.JoinHostPort(unbracketed, defaultPort), nil
}
