package config

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/redact"
)

// Source is everything a configuration is made from.
type Source struct {
	Path    string            // name of the file, for messages; empty without a file
	Text    []byte            // its content
	Environ []string          // "NAME=value", as os.Environ gives them
	Flags   map[string]string // key to value, only flags that were given

	// StoredNode returns the id of the node that a data directory belongs to; false if it is empty. It
	// decides which entry of [[peers]] a node without a configured id is. May be nil.
	StoredNode func(dataDir string) (id int32, found bool)
	// Asking says that the configuration is read to ask a node, not to be one, so that it may leave open which.
	Asking bool

	origins origins // filled if it is there
}

// pathVariable names the configuration file in the environment. The program reads it before Load.
const pathVariable = "CHRONIK_CONFIG"

const peersVariable = "CHRONIK_CLUSTER_PEERS"

// askingVariables are those of the commands that ask a cluster, which the environment of a node may have too.
var askingVariables = []string{
	"CHRONIK_SERVER", "CHRONIK_PROFILE", "CHRONIK_PROFILES", "CHRONIK_USER", "CHRONIK_PASSWORD",
}

// mostBytes is the largest configuration file, so that a wrong path to something large is noticed at once.
const mostBytes = 1 << 20

// Load merges the sources over the defaults and returns the resolved configuration. Notes are sentences
// worth a log line each, such as the address that clients are told when none was configured. The error,
// if any, is *Error and lists every problem.
func Load(source Source) (Config, []string, error) {
	c := Default()
	c.NodeID = notGiven
	var found problems
	switch {
	case source.Path == "":
	case len(source.Text) > mostBytes:
		reason := fmt.Sprintf("has %d bytes; a configuration has at most %d", len(source.Text), mostBytes)
		found.add(source.Path, "", reason)
	default:
		file := tomlFile{name: source.Path, config: &c, problems: &found, origins: source.origins}
		file.apply(source.Text)
	}
	notes := applyEnviron(&c, source.Environ, source.origins, &found)
	applyFlags(&c, source.Flags, source.origins, &found)
	c.expandPaths(variable(source.Environ, "HOME"), &found)
	if len(found) > 0 { // Values that did not parse would only cause further, confusing problems.
		return c, notes, &Error{Problems: found}
	}
	c.findNodeID(&source, &found)
	c.applyAdvertiseVariables(&source, &found)
	more, err := c.Complete()
	if others, ok := errors.AsType[*Error](err); ok {
		found = append(found, others.Problems...)
	}
	if len(found) > 0 {
		err = &Error{Problems: found}
	}
	return c, append(notes, more...), err
}

// applyEnviron applies environment variables. If a setting has several names, the first one wins:
// CHRONIK_ADVERTISE over CHRONIK_ADVERTISED_ADDR. A variable that is no setting is only noted, since it may
// belong to another program.
func applyEnviron(c *Config, environ []string, origins origins, found *problems) []string {
	values := make(map[string]string)
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		if name = trim(name); strings.HasPrefix(name, "CHRONIK_") && clean(value) != "" {
			values[name] = value
		}
	}
	known := append([]string{pathVariable, peersVariable}, askingVariables...)
	for _, s := range settings {
		known = append(known, s.Env...)
		for _, name := range s.Env {
			if value, ok := values[name]; ok {
				origins.add(s.Key, "environment "+name)
				if err := s.set(c, value); err != nil {
					found.add("environment "+name, s.Key, err.Error())
				}
				break
			}
		}
	}
	if text, ok := values[peersVariable]; ok && len(c.Peers) == 0 {
		peers, err := parsePeers(clean(text))
		if err != nil {
			found.add("environment "+peersVariable, peersKey, err.Error())
		}
		c.Peers = peers
		for i := range peers {
			origins.add(entryKey(peersKey, i), "environment "+peersVariable)
		}
	}
	for i := range c.Listeners {
		known = append(known, c.Listeners[i].advertiseVariable())
	}
	return slips(values, known)
}

func slips(values map[string]string, known []string) []string {
	var notes []string
	for name := range values {
		if slices.Contains(known, name) || isOfKubernetes(name) {
			continue
		}
		note := name + " in the environment is not a setting"
		if near, ok := nearest(name, known); ok && distance(name, near) <= 2 {
			note += "; did you mean " + near + "?"
		}
		notes = append(notes, note)
	}
	slices.Sort(notes)
	return notes
}

// isOfKubernetes tells whether a name may be one of those that each container gets for each service: one
// called chronik makes CHRONIK_SERVICE_HOST and CHRONIK_PORT_9092_TCP.
func isOfKubernetes(name string) bool {
	return strings.Contains(name, "_SERVICE_") || strings.Contains(name+"_", "_PORT_")
}

func applyFlags(c *Config, flags map[string]string, origins origins, found *problems) {
	for _, s := range settings {
		if value, given := flags[s.Key]; given {
			origins.add(s.Key, s.Flag)
			if err := s.set(c, value); err != nil {
				found.add(s.Flag, s.Key, err.Error())
			}
		}
	}
}

// notGiven is the node id until a source names one.
const notGiven = math.MinInt32

// findNodeID determines the id of a node that was not given one. With several peers it must not guess: two
// nodes with the same id would write over each other's records.
func (c *Config) findNodeID(source *Source, found *problems) {
	if c.NodeID != notGiven {
		return
	}
	c.NodeID = 1
	if !c.Enabled || source.Asking || len(c.Peers) == 0 {
		return
	}
	if len(c.Peers) == 1 && c.Peers[0].ID >= 0 {
		c.NodeID = c.Peers[0].ID
		return
	}
	if source.StoredNode != nil {
		if id, known := source.StoredNode(c.DataDir); known {
			c.NodeID = id
			return
		}
	}
	example := "1"
	if c.Peers[0].ID >= 0 {
		example = strconv.Itoa(int(c.Peers[0].ID))
	}
	found.add("", "node_id", fmt.Sprintf("is missing, and [[peers]] lists %d nodes; say which of them this one "+
		"is, with node_id = %s above the tables, CHRONIK_NODE_ID=%s or --node-id %s",
		len(c.Peers), example, example, example))
}

func (c *Config) expandPaths(home string, found *problems) {
	for _, s := range settings {
		if !s.isPath {
			continue
		}
		field := reflect.ValueOf(c).Elem().FieldByIndex(s.path)
		path, err := expandPath(field.String(), home)
		if err != nil {
			found.add("", s.Key, err.Error())
			continue
		}
		field.SetString(path)
	}
	for key, field := range map[string]*string{"oauth.jwks": &c.OAuth.JWKS, "remote.url": &c.Remote.URL} {
		if !strings.HasPrefix(*field, "~") { // it may be a URL
			continue
		}
		path, err := expandPath(*field, home)
		if err != nil {
			found.add("", key, err.Error())
		}
		*field = path
	}
	c.expandIssuerPaths(home, found)
	for i := range c.Listeners {
		t := &c.Listeners[i].TLS
		for key, field := range map[string]*string{"cert": &t.Cert, "key": &t.Key, "ca": &t.CA} {
			path, err := expandPath(*field, home)
			if err != nil {
				found.add("", listenersKey+".tls."+key, err.Error())
				continue
			}
			*field = path
		}
	}
}

// Path returns the file that the environment names, or an empty string.
func Path(environ []string) string { return FilePath(variable(environ, pathVariable), environ) }

// FilePath returns the path of a configuration file as it was meant: see DataDirAsWritten, and ~ is the home
// directory.
func FilePath(text string, environ []string) string {
	text = clean(text)
	if path, err := expandPath(text, variable(environ, "HOME")); err == nil {
		return path
	}
	return text // which is not found, under its own name
}

// Problem is one thing that is wrong with a configuration.
type Problem struct {
	Origin string // "chronik.toml:12", "environment CHRONIK_BIND", "--bind" or empty
	Key    string // may be empty where the text is no TOML
	Reason string
}

func (p Problem) String() string {
	var parts []string
	for _, part := range []string{p.Origin, p.Key} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(append(parts, p.Reason), ": ")
}

type problems []Problem

// mostProblems is how many are worth reporting; a file with more is not a configuration.
const mostProblems = 50

func (p *problems) full() bool { return len(*p) >= mostProblems }

func (p *problems) add(origin, key, reason string) {
	if p.full() {
		return
	}
	*p = append(*p, Problem{Origin: origin, Key: redact.Text(key), Reason: redact.Text(reason)})
}

// Error is a configuration that cannot be used.
type Error struct{ Problems []Problem }

// Error returns one line for each problem.
func (e *Error) Error() string {
	lines := make([]string, len(e.Problems))
	for i, problem := range e.Problems {
		lines[i] = problem.String()
	}
	return strings.Join(lines, "\n")
}
