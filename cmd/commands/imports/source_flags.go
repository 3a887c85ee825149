package imports

import (
	"io"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// From holds the connection flags of the source cluster. They mirror session.Flags with the prefix --from.
type From struct {
	Server       []string `name:"from" placeholder:"HOST:PORT" group:"from" help:"Copy from this cluster; any of its nodes will do."`
	Profile      *string  `name:"from-profile" placeholder:"NAME" group:"from" help:"Take all of this from ~/.config/chronik/profiles.toml."`
	User         *string  `name:"from-user" placeholder:"NAME" group:"from" help:"Log in there as this user; the password comes from $CHRONIK_FROM_PASSWORD, --from-password-file or a question."`
	PasswordFile *string  `name:"from-password-file" placeholder:"FILE" group:"from" help:"File with the password in its first line."`
	Mechanism    *string  `name:"from-mechanism" placeholder:"NAME" group:"from" help:"PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, GSSAPI or OAUTHBEARER (default what the server has)."`
	TLS          bool     `name:"from-tls" group:"from" help:"Connect with TLS."`
	CA           *string  `name:"from-ca" placeholder:"FILE" group:"from" help:"Authority that signed the server's certificate, if this machine does not know it."`
	Cert         *string  `name:"from-cert" placeholder:"FILE" group:"from" help:"Certificate to show to the server."`
	Key          *string  `name:"from-cert-key" placeholder:"FILE" group:"from" help:"Key of the certificate, if that file lacks it."`

	CommandConfig *string `name:"from-command-config" placeholder:"FILE" group:"from" help:"Take servers, TLS and SASL from the properties file of a Java or librdkafka client."`

	// Connect returns a client of the source in place of the flags, as session.World.Connect does for the new
	// cluster. The caller closes the client.
	Connect func(more ...kgo.Opt) (*kgo.Client, error) `kong:"-"`
}

// password is the variable of the environment with the password for the other cluster.
const password = "CHRONIK_FROM_PASSWORD="

// session returns a session with the source cluster. It hides the CHRONIK_ variables of the target cluster.
func (f *From) session(here *session.Session) (*session.Session, error) {
	named := len(f.Server) > 0 || f.Profile != nil || f.Connect != nil
	if !named && f.CommandConfig != nil {
		file, err := session.ReadProperties(config.FilePath(*f.CommandConfig, here.Environ))
		if err != nil {
			return nil, err
		}
		named = len(file.Servers()) > 0
	}
	if !named {
		return nil, ops.Misuse("--from says which cluster to copy from: --from HOST:PORT")
	}
	world := here.World
	world.Environ, world.Stdout, world.Connect = nil, io.Discard, f.Connect
	for _, variable := range here.Environ {
		name, _, _ := strings.Cut(variable, "=")
		switch secret, found := strings.CutPrefix(variable, password); {
		case found:
			world.Environ = append(world.Environ, "CHRONIK_PASSWORD="+secret)
		case !strings.HasPrefix(name, "CHRONIK_") || name == "CHRONIK_PROFILES":
			world.Environ = append(world.Environ, variable)
		}
	}
	return session.New(world, &session.Flags{
		Server: f.Server, Profile: f.Profile, User: f.User, PasswordFile: f.PasswordFile, Mechanism: f.Mechanism,
		TLS: f.TLS, CA: f.CA, Cert: f.Cert, Key: f.Key, CommandConfig: f.CommandConfig,
	}), nil
}

// fromError is an error of the source cluster. Its message names the --from flags.
type fromError struct{ error }

var ownFlags = strings.NewReplacer(
	"--server", "--from", "--user", "--from-user", "--password-file", "--from-password-file",
	"--mechanism", "--from-mechanism", "--tls", "--from-tls", "--ca", "--from-ca", "--cert", "--from-cert",
	"--command-config", "--from-command-config", "CHRONIK_PASSWORD", "CHRONIK_FROM_PASSWORD",
)

func (f *fromError) Error() string { return ownFlags.Replace(f.error.Error()) }
func (f *fromError) Unwrap() error { return f.error }
