package session

import (
	"cmp"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/fromkafka/convert"
	"github.com/chronik-go/chronik/cmd/commands/session/properties"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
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
	file     properties.Client

	byFlag     bool   // The command line has named the Kafka addresses or the profile.
	byAdminURL bool   // The admin URL alone selects the cluster.
	clusterID  string // It is what the node at that URL has reported.

	settingsErr error // It fails only the commands that use the HTTP listener.
	listenerErr error // It fails only the commands that use a Kafka listener.
}

// findTarget applies the rule in the package comment.
func findTarget(flags *Flags, environ []string) (found *target, err error) {
	if flags.Config != nil && strings.Contains(*flags.Config, "=") {
		if _, err := os.Stat(config.FilePath(*flags.Config, environ)); err != nil {
			return nil, ops.Misuse("--config names the configuration file of a node, and there is no such file; " +
				"the configs of a topic are arguments: topic create NAME KEY=VALUE")
		}
	}
	if flags.clusterFlagCount() > 1 {
		return nil, ops.Misuse("--server, --profile and --config each say where the cluster is: give one of them")
	}
	var file properties.Client
	if flags.CommandConfig != nil {
		if file, err = readCommandConfig(config.FilePath(*flags.CommandConfig, environ)); err != nil {
			return nil, err
		}
	}
	if found, err = findCluster(flags, file.Servers, environ); err != nil {
		return nil, err
	}
	if found.byFlag = flags.clusterFlagCount() > 0 || len(file.Servers) > 0; flags.CommandConfig != nil {
		found.useCommandConfig(file)
	}
	found.override(flags, environ)
	if found.settings != nil {
		found.listenerErr = found.chooseListener()
	}
	return found, found.Server.complete()
}

// findCluster takes the first source that names a cluster. The servers inFile are from --command-config.
func findCluster(flags *Flags, inFile, environ []string) (*target, error) {
	var inEnvironment []string
	if text := config.Variable(environ, "CHRONIK_SERVER"); text != "" {
		inEnvironment = strings.Split(text, ",")
	}
	switch profile, file := config.Variable(environ, "CHRONIK_PROFILE"), config.Path(environ); {
	case len(flags.Server) > 0:
		return &target{Profile: Profile{Server: flags.Server}}, nil
	case len(inFile) > 0 && flags.clusterFlagCount() > 0:
		return nil, ops.Misuse("bootstrap.servers in --command-config, --profile and --config each say where " +
			"the cluster is: give one of them")
	case len(inFile) > 0:
		return &target{Profile: Profile{Server: inFile}}, nil
	case flags.Profile != nil:
		return ofProfile(*flags.Profile, environ)
	case flags.Config != nil:
		return ofNode(config.FilePath(*flags.Config, environ), environ)
	case flags.AdminURL != nil && *flags.AdminURL != "":
		return &target{Profile: Profile{Server: inEnvironment}, byAdminURL: true}, nil
	case inEnvironment != nil:
		return &target{Profile: Profile{Server: inEnvironment}}, nil
	case profile != "":
		return ofProfile(profile, environ)
	case file != "":
		return ofNode(file, environ)
	}
	return ofProfile("", environ)
}

// ofProfile returns the named profile. Without a name it returns the default profile, or else the local node.
func ofProfile(name string, environ []string) (*target, error) {
	all, err := ReadProfiles(environ)
	if err != nil {
		return nil, err
	}
	if name = cmp.Or(strings.TrimSpace(name), all.Use); name == "" {
		local, err := ofNode("", environ)
		if err != nil {
			local = &target{Profile: Profile{Server: servers{defaultServer}}, settingsErr: err}
		}
		return local, nil
	}
	if name, err = all.Find(name); err != nil {
		return nil, err
	}
	found := &target{Profile: all.Profile[name]}
	found.ResolvePaths(filepath.Dir(all.Path), environ)
	if err := found.inheritCommandConfig(); err != nil {
		return nil, err
	}
	if found.byAdminURL = len(found.Server) == 0; found.byAdminURL && found.AdminURL+found.RegistryURL == "" {
		return nil, ops.Misuse("%s: profile %s has no server", all.Path, name)
	}
	return found, nil
}

func ofNode(path string, environ []string) (*target, error) {
	settings, source, err := ReadSettings(path, environ)
	if err != nil {
		return nil, err
	}
	return &target{settings: settings, source: source}, nil
}

// ReadSettings returns the configuration of a node from its file and the environment, and what it was read
// from. An empty path means that there is no file.
func ReadSettings(path string, environ []string) (_ *config.Config, _ *config.Source, err error) {
	source := config.Source{Path: path, Environ: environ, Asking: true}
	if path != "" {
		if source.Text, err = ReadSmall(path); err != nil {
			return nil, nil, ops.Misuse("configuration file: %v", err)
		}
	}
	if _, err := convert.Environment(&source, false); err != nil {
		return nil, nil, ops.Misuse("the configuration cannot be used: %v", err)
	}
	settings, _, err := config.Load(source)
	if err != nil {
		return nil, nil, ops.Misuse("the configuration cannot be used: %v", err)
	}
	return &settings, &source, nil
}

// override replaces what the command line or the environment says otherwise.
func (t *target) override(flags *Flags, environ []string) {
	user := t.User
	// The login of --command-config ranks as a flag, above the environment.
	ofFile := flags.CommandConfig != nil && t.file.SASL
	if other := config.Variable(environ, "CHRONIK_USER"); other != "" && (!ofFile || user == "") {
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
	hasSecret := flags.PasswordFile != nil || ofFile && (t.Password != "" || t.file.OAuth != nil)
	if password := secretVariable(environ, "CHRONIK_PASSWORD"); password != "" && !hasSecret {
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
			if t.suits(&listener) != wanted {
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

// complete rewrites the addresses as HOST:PORT.
func (s servers) complete() (err error) {
	for i := 0; i < len(s) && err == nil; i++ {
		s[i], err = hostPort(s[i])
	}
	return err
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
