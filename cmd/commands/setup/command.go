package setup

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/internal/spelling"
)

// Command is chronik-server init.
type Command struct {
	Nodes   []string `arg:"" name:"node" help:"HOST or HOST:PORT by which clients reach a node; one for each node. With --from, the configuration file of each node."`
	From    bool     `name:"from" xor:"backup" help:"Secure a running, open cluster in two rolling restarts, and keep its other settings."`
	InPlace bool     `name:"in-place" help:"Run the nodes from the folder, for a trial, and not from /etc/chronik and /var/lib/chronik."`
	Backup  string   `name:"backup" xor:"backup" placeholder:"URL" help:"Back up all topics to this bucket or folder (remote.url), which a single node needs for production."`
	Dir     string   `name:"dir" default:"cluster" placeholder:"DIR" help:"Folder for the files (default ./cluster)."`
	JSON    bool     `name:"json" help:"Print JSON, for programs."`
}

// Where returns the flags of a session that does not connect.
func (c *Command) Where() *session.Flags { return &session.Flags{JSON: c.JSON} }

// report is what the command prints. Paths are relative to the folder.
type report struct {
	Written []string `json:"written"`
	Edited  []string `json:"edited"` // They exist with another content, and are kept.
	Next    []string `json:"next"`   // lines for a shell
}

// Run writes the files that are missing, and prints the next commands.
func (c *Command) Run(s *session.Session) error {
	dir, err := filepath.Abs(c.Dir)
	if err != nil {
		return err
	}
	if c.Dir == "" || strings.ContainsFunc(dir, func(r rune) bool { return r == '\\' || unicode.IsControl(r) }) {
		return ops.Misuse("--dir is empty, or its path has a backslash or an invisible character")
	}
	plan := &cluster{Dir: dir, InPlace: c.InPlace, Backup: c.Backup}
	add := plan.addNew
	if c.From {
		add = plan.addRunning
	}
	for _, given := range c.Nodes {
		if err := add(given); err != nil {
			return err
		}
	}
	if c.From {
		plan.choosePorts()
	}
	if err := plan.check(); err != nil {
		return err
	}
	result, err := plan.write()
	if err != nil {
		return err
	}
	if c.InPlace && filepath.IsAbs(c.Backup) { // Elsewhere it is a volume of the nodes, which must be mounted.
		if err := os.MkdirAll(c.Backup, 0o700); err != nil {
			return err
		}
	}
	for _, warning := range plan.warnings() {
		s.Note("Warning: %s", warning)
	}
	if result.Next = c.next(plan); s.JSON {
		return s.Value(result)
	}
	for _, name := range result.Edited {
		s.Note("Note: %s differs from what init would write, and is kept", show.Text(filepath.Join(c.Dir, name)))
	}
	return cmp.Or(
		s.Line("%s written to %s. Keep the folder private: it has the CA's key and the password of admin.",
			show.Counted(len(result.Written), "file", "files"), show.Text(c.Dir)),
		s.Line("\nNext:\n  %s", strings.Join(result.Next, "\n  ")))
}

func (c *Command) next(plan *cluster) (lines []string) {
	path := func(name string) string { return shellWord(filepath.Join(c.Dir, name)) }
	start := func(file, after string) (lines []string) {
		for _, n := range plan.Nodes {
			lines = append(lines, "chronik-server start --config "+path(n.Folder()+"/"+file)+after)
		}
		return lines
	}
	switch deploy := "sh " + path("deploy.sh"); {
	case c.From:
		first, second := []string{deploy}, []string{deploy + " --finish"}
		if c.InPlace {
			const restart = " & # in place of the running node, once all are ready"
			first, second = start("transition.toml", restart), start("chronik.toml", restart)
		}
		lines = slices.Concat([]string{"chronik-server user set admin --new-password-file " + path(passwordFile) +
			" --server " + shellWord(plan.Nodes[0].open.settings.Advertise.Kafka)},
			first, []string{"# Give each application a user and ACLs, and move it to " + plan.Servers()}, second)
	case c.InPlace:
		lines = start("chronik.toml", " &")
	default:
		lines = []string{deploy}
	}
	return append(lines, "chronik-server cluster status --wait 60s -F "+path("admin.properties"))
}

// shellWord quotes a path or an address, and keeps it from being taken for a flag.
func shellWord(text string) string {
	if strings.HasPrefix(text, "-") {
		text = "./" + text
	}
	return spelling.ShellWord(text)
}
