// By default the runtime checks once a second whether the container's CPU limit has changed, which is a good
// part of the cost of an idle node. With this setting, a new limit takes effect at the next start.
//go:debug updatemaxprocs=0

// Some company CAs issue negative serial numbers. Kafka accepts them, and package tls does only with this.
//go:debug x509negativeserial=1

package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"

	"github.com/alecthomas/kong"
	"github.com/coreos/go-systemd/v22/journal"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/cmd/commands/access"
	"github.com/chronik-go/chronik/cmd/commands/backup"
	"github.com/chronik-go/chronik/cmd/commands/bundle"
	"github.com/chronik-go/chronik/cmd/commands/cert"
	"github.com/chronik-go/chronik/cmd/commands/chaos"
	"github.com/chronik-go/chronik/cmd/commands/clients"
	"github.com/chronik-go/chronik/cmd/commands/cluster"
	"github.com/chronik-go/chronik/cmd/commands/completion"
	"github.com/chronik-go/chronik/cmd/commands/dev"
	"github.com/chronik-go/chronik/cmd/commands/disk"
	"github.com/chronik-go/chronik/cmd/commands/encryption"
	"github.com/chronik-go/chronik/cmd/commands/fromkafka"
	"github.com/chronik-go/chronik/cmd/commands/fromkafka/convert"
	"github.com/chronik-go/chronik/cmd/commands/groups"
	"github.com/chronik-go/chronik/cmd/commands/imports"
	"github.com/chronik-go/chronik/cmd/commands/kubernetes"
	"github.com/chronik-go/chronik/cmd/commands/measure"
	"github.com/chronik-go/chronik/cmd/commands/mirrors"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/profiles"
	"github.com/chronik-go/chronik/cmd/commands/queues"
	"github.com/chronik-go/chronik/cmd/commands/records"
	"github.com/chronik-go/chronik/cmd/commands/schemas"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/cmd/commands/settings"
	"github.com/chronik-go/chronik/cmd/commands/setup"
	"github.com/chronik-go/chronik/cmd/commands/topics"
	"github.com/chronik-go/chronik/cmd/commands/transactions"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/show"
)

const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
)

// commandLine is what kong parses. Values stay text and nil means not given: they are merged with file and
// environment, and parsed, by actors/config alone.
type commandLine struct {
	DataDir  *string `short:"d" name:"data-dir" placeholder:"DIR" help:"Folder for all data (default ./data)."`
	LogLevel *string `short:"l" name:"log-level" placeholder:"LEVEL" help:"trace, debug, info, warn or error (default info)."`

	PrintVersion kong.VersionFlag `short:"V" name:"version" help:"Print the version and build of this program."`
	FullHelp     fullHelpFlag     `name:"help-all" hidden:"" help:"Print the help with every subcommand."`

	Init  setup.Command  `cmd:"" help:"Write the files of a cluster with TLS, logins and ACLs: certificates, configurations and client properties."`
	Start startCommand   `cmd:"" help:"Run a node until SIGTERM or SIGINT; SIGHUP reloads it."`
	Dev   dev.Command    `cmd:"" help:"Run a throw-away cluster on this machine, which leaves nothing behind."`
	Chaos chaos.Command  `cmd:"" help:"Run your program against a throw-away cluster under faults, and check that it loses nothing."`
	Topic topics.Command `cmd:"" help:"List, show, create, change and delete topics."`
	Group groups.Command `cmd:"" help:"List, show, move and delete consumer groups."`
	Queue queues.Command `cmd:"" help:"Create work queues, count their jobs, and replay dead letters."`

	Transaction transactions.Command `cmd:"" help:"List, show and abort open transactions."`

	Schema schemas.Command `cmd:"" help:"List, show, add, check, compare and delete the schemas of a schema registry."`
	Client clients.Command `cmd:"" help:"List connected clients, or close their connections."`
	Debug  bundle.Command  `cmd:"" help:"Collect diagnostic information."`
	User   access.Users    `cmd:"" help:"List, create, change and delete users."`
	ACL    access.ACLs     `cmd:"" name:"acl" help:"List, add, remove and explain ACLs."`
	Role   access.Roles    `cmd:"" help:"List, add and remove the members of roles, which ACLs name as Group:NAME."`
	Tenant access.Tenants  `cmd:"" help:"Give teams their own names and limits in a shared cluster, and show what they use."`
	Quota  access.Quotas   `cmd:"" help:"List, set and delete the quotas of users, clients and addresses."`
	Cert   cert.Command    `cmd:"" help:"Create, renew, revoke and show a private CA and the certificates of nodes and clients."`
	Config configCommand   `cmd:"" help:"Show the settings of a node, check a configuration, or convert that of Kafka."`
	Read   records.Read    `cmd:"" help:"Print records of topics."`
	Write  records.Write   `cmd:"" help:"Write records to a topic, from standard input or a file."`
	Copy   records.Copy    `cmd:"" help:"Copy records from one topic to another, or replay them."`
	Import imports.Command `cmd:"" help:"Copy topics with their offsets, configs, permissions and groups from a running Kafka cluster."`
	Ping   measure.Ping    `cmd:"" help:"Write a record and read it back, and print how long that takes."`
	Bench  measure.Bench   `cmd:"" help:"Measure produce and consume throughput and latency."`

	Cluster    cluster.Command    `cmd:"" help:"Show a cluster or change its nodes."`
	Disk       disk.Command       `cmd:"" help:"List the data directories of the nodes, drain one, or move a replica to another."`
	Mirror     mirrors.Command    `cmd:"" help:"Follow another cluster as its standby, take over from it, and go back."`
	Backup     backup.Backup      `cmd:"" help:"Write a backup to the bucket now, list or verify the backups, or find orphaned objects."`
	Restore    backup.Restore     `cmd:"" help:"Rebuild a lost cluster from its bucket, or bring single topics back."`
	Encryption encryption.Command `cmd:"" help:"Create, show, add and retire the keys of an encrypted bucket."`
	Recover    cluster.Recover    `cmd:"" help:"Make a stopped node the only voter after the metadata quorum is lost for good."`
	Storage    storageCommand     `cmd:"" help:"Scrub the data of running nodes, or work on the data directory of a stopped node."`
	Tree       cluster.Tree       `cmd:"" help:"Show the live tree of actors of a node."`
	Fault      cluster.Fault      `cmd:"" help:"Make actors or Kafka requests of a test node fail, or change its clock."`
	Kubernetes kubernetes.Command `cmd:"" help:"Run a step of the Helm chart, inside a pod."`
	Profile    profiles.Command   `cmd:"" help:"Save how clusters are reached, and choose the default one."`
	Completion completion.Command `cmd:"" help:"Print a shell completion script."`
	Version    versionCommand     `cmd:"" help:"Print the version and build of this program."`
	Help       helpCommand        `cmd:"" help:"Print the help of a command."`
}

type configCommand struct {
	settings.Command

	FromKafka fromkafka.Command `cmd:"" name:"from-kafka" help:"Print the configuration that is equivalent to the server.properties of a Kafka broker, and list what has no counterpart."`
}

// storageCommand has --config for all its commands, so newParser leaves out that of Scrub.
type storageCommand struct {
	offline.Command
	Scrub cluster.Scrub `cmd:"" help:"Have running nodes read all of their data from the disk now, and repair what is damaged."`
}

type helpCommand struct {
	Command []string `arg:"" optional:"" name:"command" help:"The command, such as: topic create."`
}

type startCommand struct {
	Config    *string  `short:"c" name:"config" placeholder:"FILE" help:"TOML file with settings ($CHRONIK_CONFIG)."`
	Bind      *string  `name:"bind" placeholder:"ADDR" help:"Address of the Kafka listener: HOST, HOST:PORT or :PORT (default 127.0.0.1, or 0.0.0.0 if --advertise, --join or [[peers]] names another host; the port of this node in [[peers]], or 9092)."`
	Advertise *string  `name:"advertise" placeholder:"HOST[:PORT]" help:"Address that clients connect to."`
	Registry  bool     `name:"registry" help:"Run the schema registry, on port 8081 unless registry.bind has an address."`
	NodeID    *string  `name:"node-id" placeholder:"N" help:"Id of this node (default 1)."`
	Join      []string `name:"join" sep:"none" placeholder:"HOST:PORT,..." help:"Raft address of a running node whose cluster this node joins ($CHRONIK_JOIN)."`
	User      *string  `name:"user" placeholder:"NAME" help:"Administrator who lets this node join, if it has no other proof; the password is in $CHRONIK_PASSWORD."`
	CA        *string  `name:"ca" placeholder:"FILE" help:"CAs of the HTTPS listener of the node that --join names."`
	KafkaEnv  bool     `name:"kafka-env" help:"Apply the KAFKA_ variables of the Apache, Confluent and Bitnami images ($CHRONIK_KAFKA_ENV)."`

	DialThrough map[string]string `name:"dial-through" hidden:"" help:"PEER=RELAY: reach a peer through a relay of the command chaos."`
}

type versionCommand struct{}

// process is the world around the command, replaced by tests.
type process struct {
	args    []string
	environ []string
	stdin   io.Reader
	stdout  io.Writer
	stderr  io.Writer
	signals <-chan os.Signal
	start   starter
	relays  map[string]string // of --dial-through; start fills it
	recent  *recentLog        // what is logged goes there too; nil: it does not

	hangups   chan os.Signal    // SIGHUP
	opened    <-chan reloadFunc // gets one value when the node's storage and ports are open
	toJournal bool              // stderr is connected to systemd's journal
}

func main() {
	zerolog.TimeFieldFormat = eventlog.TimeFormat
	hangups := reloadSignals()
	recent, relays, opened := new(recentLog), map[string]string{}, make(chan reloadFunc, 1)
	toJournal, _ := journal.StderrIsJournalStream() // A malformed JOURNAL_STREAM names no journal.
	os.Exit(run(process{
		args: os.Args[1:], environ: os.Environ(), stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr,
		signals: stopSignals(), start: startBroker(recent, relays, opened), recent: recent, relays: relays,
		hangups: hangups, opened: opened, toJournal: toJournal,
	}))
}

// run runs the command and returns the exit status.
func run(p process) int {
	var line commandLine
	exited := -1
	parser := newParser(&line, kong.Writers(p.stdout, p.stderr), onlyChosenCommand(p.args),
		kong.Exit(func(status int) { exited = status }))
	if err := checkVersionFlag(parser.Model.Node, p.args); err != nil {
		printError(p, err)
		return exitUsage
	}
	parsed, err := parser.Parse(completion.FlagsFirst(parser.Model.Node, p.args))
	switch {
	case exited >= 0: // --help or --version was served
		return exited
	case err != nil:
		command, unknown := completion.FirstUnknown(newParser(new(commandLine)).Model.Node, p.args)
		if unknown != "" {
			err = unknownWordError(command, unknown)
		}
		printError(p, err)
		fmt.Fprintf(p.stderr, "See chronik-server %s.\n", strings.TrimSpace("help "+pathOf(command)))
		return exitUsage
	case parsed.Selected().Name == "help": // FlagsFirst has left the word, because it follows --.
		p.args = append(line.Help.Command, "--help")
		return run(p)
	case parsed.Command() == "version":
		fmt.Fprintln(p.stdout, admin.ReadBuild())
		return exitOK
	}
	if parsed.Command() == "start" {
		return start(p, &line)
	}
	signal.Stop(p.hangups) // Every other command ends with its terminal.
	line.Storage.Scrub.Config = line.Storage.Config
	if flags := sessionFlags(parsed); flags != nil {
		paceCommand(p.environ)
		return inSession(p, parsed, flags)
	}
	if parsed.Command() == "recover" || strings.HasPrefix(parsed.Command(), "storage ") {
		return changeStoppedNode(p, &line, parsed.Command())
	}
	if command, ok := parsed.Selected().Target.Addr().Interface().(podCommand); ok {
		return runPodCommand(p, &line, command)
	}
	if command, ok := parsed.Selected().Target.Addr().Interface().(throwawayCommand); ok {
		return runThrowaway(p, &line, command)
	}
	panic("BUG: nothing runs the command " + parsed.Command())
}

// settings merges the sources. Its errors are ready to print. With asking the settings are only used to reach
// a node that runs already.
func (line *commandLine) settings(environ []string, asking bool) (config.Config, []string, error) {
	source := config.Source{
		Path: config.Path(environ), Environ: environ, Flags: make(map[string]string),
		StoredNode: settings.StoredNode, Asking: asking,
	}
	for _, path := range []*string{
		line.Start.Config, line.Recover.Config, line.Storage.Config,
	} { // of one command, so at most one
		if path != nil {
			source.Path = config.FilePath(*path, environ)
		}
	}
	if source.Path != "" {
		text, err := session.ReadSmall(source.Path)
		if err != nil {
			return config.Config{}, nil, fmt.Errorf("configuration file: %w", err)
		}
		source.Text = text
	}
	for key, value := range map[string]*string{
		"data_dir": line.DataDir, "log_level": line.LogLevel, "node_id": line.Start.NodeID,
		"bind.kafka": line.Start.Bind, "advertise.kafka": line.Start.Advertise,
		"join_login.user": line.Start.User, "join_login.ca": line.Start.CA,
	} {
		if value != nil {
			source.Flags[key] = *value
		}
	}
	if len(line.Start.Join) > 0 { // With the last comma, an empty flag is an error and bootstraps no cluster.
		source.Flags["join"] = strings.Join(line.Start.Join, ",") + ","
	}
	warnings, err := convert.Environment(&source, line.Start.KafkaEnv)
	if err != nil {
		return config.Config{}, nil, err
	}
	loaded, notes, err := config.Load(source)
	if line.Start.Registry && !loaded.Registry.IsOn() { // The flag does not replace a configured address.
		source.Flags["registry.bind"] = config.On
		loaded, notes, err = config.Load(source)
	}
	return loaded, append(warnings, notes...), err
}

// printError writes err to standard error, with secrets redacted and control characters escaped.
func printError(p process, err error) {
	fmt.Fprintf(p.stderr, "chronik-server: %s\n", show.Lines(redact.Text(err.Error())))
}

// printSettingsError shows one problem per line, so that a file can be corrected in one go.
func printSettingsError(w io.Writer, err error) {
	var problems *config.Error
	if !errors.As(err, &problems) {
		fmt.Fprintf(w, "chronik-server: %v\n", redact.Error(err))
		return
	}
	fmt.Fprintln(w, "chronik-server: the configuration cannot be used:")
	for _, problem := range problems.Problems {
		fmt.Fprintf(w, "  %s\n", show.Text(problem.String()))
	}
}
