package session

import (
	"reflect"

	"github.com/chronik-go/chronik/internal/spelling"
)

// Flags select the cluster and the credentials. Each group of commands embeds them.
type Flags struct {
	Config       *string  `short:"c" name:"config" group:"where" placeholder:"FILE" help:"Ask the node that has this configuration ($CHRONIK_CONFIG)."`
	Server       []string `short:"s" name:"server" aliases:"bootstrap-server,bootstrap-servers,brokers,broker-list,b" group:"where" placeholder:"HOST:PORT" help:"Ask this cluster; any of its nodes will do ($CHRONIK_SERVER, default 127.0.0.1:9092)."`
	AdminURL     *string  `name:"admin-url" group:"where" placeholder:"URL" help:"Address of a node's HTTP listener, such as https://node-1.example:10001 (default what the node reports)."`
	Profile      *string  `name:"profile" group:"where" placeholder:"NAME" help:"Take all of this from ~/.config/chronik/profiles.toml ($CHRONIK_PROFILE)."`
	User         *string  `short:"u" name:"user" group:"where" placeholder:"NAME" help:"Log in as this user ($CHRONIK_USER); the password comes from $CHRONIK_PASSWORD, --password-file or a question."`
	PasswordFile *string  `name:"password-file" group:"where" placeholder:"FILE" help:"File with the password in its first line."`
	Mechanism    *string  `name:"mechanism" group:"where" placeholder:"NAME" help:"PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, GSSAPI, or OAUTHBEARER with the token as password (default what the server has)."`
	TLS          bool     `name:"tls" group:"where" help:"Connect with TLS."`
	CA           *string  `name:"ca" group:"where" placeholder:"FILE" help:"Authority that signed the server's certificate, if this machine does not know it."`
	Cert         *string  `name:"cert" group:"where" placeholder:"FILE" help:"Certificate to show to the server."`
	Key          *string  `name:"cert-key" group:"where" placeholder:"FILE" help:"Key of the certificate, if that file lacks it."`
	JSON         bool     `name:"json" group:"where" help:"Print JSON, for programs."`

	CommandConfig *string `short:"F" name:"command-config" aliases:"consumer.config,producer.config" group:"where" placeholder:"FILE" help:"Take servers, TLS and SASL from the properties file of a Java or librdkafka client."`

	registry RegistryFlags // Only the commands that use a schema registry have these flags.
}

// Words returns the flags that were given as words of a shell, for a command that a message suggests.
func (f *Flags) Words() (words []string) {
	for field, value := range reflect.ValueOf(*f).Fields() {
		if !field.IsExported() || value.IsZero() {
			continue
		}
		flag := "--" + field.Tag.Get("name")
		switch given := value.Interface().(type) {
		case *string:
			words = append(words, flag+"="+spelling.ShellWord(*given))
		case []string:
			for _, one := range given {
				words = append(words, flag+"="+spelling.ShellWord(one))
			}
		default:
			words = append(words, flag)
		}
	}
	return words
}

// Group is the name of the group of these flags.
const Group = "where"

// Where returns f. The program uses it to find the Flags that a command embeds.
func (f *Flags) Where() *Flags { return f }

// logsIn reports whether the command line asks for a login, which is then used even where none is needed.
func (f *Flags) logsIn() bool {
	return f.User != nil || f.Mechanism != nil || f.CommandConfig != nil || f.Profile != nil
}

// clusterFlagCount returns how many of --config, --server and --profile are given.
func (f *Flags) clusterFlagCount() int {
	count := 0
	for _, given := range []bool{f.Config != nil, len(f.Server) > 0, f.Profile != nil} {
		if given {
			count++
		}
	}
	return count
}
