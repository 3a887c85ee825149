package bundle

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Command is chronik-server debug.
type Command struct {
	session.Flags

	Bundle Bundle `cmd:"" help:"Collect what a bug report needs into one archive: state, metrics and recent logs of all nodes, the settings of the one that -c FILE names, profiles where they are switched on, and an overview of the cluster. No records, no passwords, no keys."`
}

// Bundle writes the archive.
type Bundle struct {
	Output string        `name:"output" short:"o" placeholder:"FILE" help:"File to write; - is standard output (default chronik-bundle-TIME.tar.gz here)."`
	Also   []string      `name:"also" placeholder:"FILE" help:"Configuration of another node, to have its settings too, and the rest if the first one cannot pass it on."`
	CPU    time.Duration `name:"cpu" default:"5s" placeholder:"TIME" help:"Duration of the CPU profile; 0s leaves it out (default 5s)."`
}

// Bounds of the collection.
const (
	maxCPUProfile = 20 * time.Second // must fit into the HTTP listener's response timeout
	partTimeout   = 30 * time.Second
)

// Run collects and writes.
func (b *Bundle) Run(s *session.Session) error {
	if b.CPU < 0 || b.CPU > maxCPUProfile {
		return ops.Misuse("--cpu: %s is not between 0s and %s", b.CPU, maxCPUProfile)
	}
	now := time.Now()
	name := "chronik-bundle-" + now.Format("20060102-150405")
	if b.Output == "" {
		b.Output = name + ".tar.gz"
	}
	if b.Output == "-" && s.Terminal() {
		return ops.Misuse("--output: an archive is nothing for a terminal; name a file")
	}
	nodes, hidden, err := b.nodes(s)
	if err != nil {
		return err
	}
	parts := []part{{"machine.txt", func(context.Context) ([]byte, error) { return machine(), nil }}}
	for i := range nodes {
		parts = append(parts, nodes[i].parts(b.CPU)...)
	}
	client, unreached := s.Client() // It may ask for a password, before progress is shown.
	parts = append(parts, clusterParts(kadm.NewClient(client), unreached)...)
	parts = append(parts, transactionsPart(client, unreached))
	progress := s.Progress("collected", int64(len(parts)), show.Count)
	files := collect(s.Context, parts, func() { progress.Add(1) })
	progress.End()
	if err := s.Context.Err(); err != nil {
		return err
	}
	refusal := authError(files)
	for i := range files {
		hidden.removeFrom(&files[i])
	}
	files = append([]file{{name: "README.txt", text: contents(files, len(nodes) > 0)}}, files...)
	if err := b.write(s, name, files, now); err != nil {
		return err
	}
	return errors.Join(b.printResult(s, files), refusal)
}

// authError returns an error if a Kafka listener has rejected the credentials, or if an HTTP listener has and
// no cluster state was collected. A cluster that is down is no error, since the archive is meant for that
// case.
func authError(files []file) error {
	answered := slices.ContainsFunc(files, func(one file) bool {
		return one.err == nil && strings.HasSuffix(one.name, ".json")
	})
	for _, one := range files {
		if errors.Is(one.err, kerr.SaslAuthenticationFailed) || nodeapi.IsDenied(one.err) && !answered {
			return errors.New("the archive is incomplete, because the login was refused; see its README.txt")
		}
	}
	return nil
}

// nodes returns the nodes to ask, and their secrets.
func (b *Bundle) nodes(s *session.Session) (nodes members, hidden secrets, err error) {
	settings, source, err := s.Settings()
	if err != nil {
		return nil, hidden, err
	}
	if settings != nil {
		hidden.add(settings)
		nodes.configured(s, settings, source)
	}
	if settings == nil || s.HasAdminURL() {
		switch client, err := s.Node(); {
		case err == nil:
			nodes.addWithPeers(s.Context, member{client: client})
		case s.HasAdminURL():
			return nil, hidden, err
		default:
			s.Note("without the state of the nodes: %v", err)
		}
	}
	for _, path := range b.Also {
		settings, source, err := session.ReadSettings(config.FilePath(path, s.Environ), s.Environ)
		if err != nil {
			return nil, hidden, err
		}
		hidden.add(settings)
		nodes.configured(s, settings, source)
	}
	return nodes, hidden, nil
}

// write creates the archive with mode 0600, and removes it if writing fails.
func (b *Bundle) write(s *session.Session, name string, files []file, now time.Time) error {
	if b.Output == "-" {
		return archive(s, name, files, now)
	}
	out, err := os.OpenFile(b.Output, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s is there already; name another file with --output", b.Output)
	}
	if err != nil {
		return err
	}
	err = errors.Join(archive(out, name, files, now), out.Close())
	if err != nil {
		_ = os.Remove(b.Output) // the first error says more
	}
	return err
}

// printed describes a file of the archive in the JSON output.
type printed struct {
	Name    string `json:"name"`
	Bytes   int    `json:"bytes"`
	Problem string `json:"problem,omitempty"`
}

func (b *Bundle) printResult(s *session.Session, files []file) error {
	if b.Output == "-" {
		return nil
	}
	if s.JSON {
		parts := make([]printed, len(files))
		for i, one := range files {
			parts[i] = printed{Name: one.name, Bytes: len(one.text)}
			if one.err != nil {
				parts[i].Problem = one.err.Error()
			}
		}
		return s.Value(struct {
			File  string    `json:"file"`
			Parts []printed `json:"parts"`
		}{b.Output, parts})
	}
	for _, line := range missing(files) {
		s.Note("without %s", line)
	}
	return s.Line("%s", show.Text(b.Output))
}

// ask returns the body of a GET from a node. missing is the error text for status 404.
func ask(ctx context.Context, node *nodeapi.Client, path string, missing string) ([]byte, error) {
	const found, absent = 200, 404
	code, body, err := node.Call(ctx, partTimeout, "GET", path, nil)
	switch {
	case err != nil:
		return nil, err
	case code == absent:
		return nil, errors.New(missing)
	case code != found:
		return nil, fmt.Errorf("the node answers with HTTP status %d: %.200s", code, body)
	}
	if len(body) == nodeapi.MaxResponseBytes {
		err = fmt.Errorf("only the first %s are here", show.Bytes(nodeapi.MaxResponseBytes))
	}
	return body, err
}
