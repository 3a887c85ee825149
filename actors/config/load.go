package config

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/spelling"
)

// Source holds the inputs of Load: a TOML file, the environment and command-line flags.
type Source struct {
	// Path is the name of the file, for error messages. If it is empty, Text is ignored.
	Path string
	// Text is the content of the file.
	Text []byte
	// Environ is the environment as "NAME=value" strings, as os.Environ returns it.
	Environ []string
	// Flags maps the key of a setting to its value, for the flags that were given.
	Flags map[string]string
	// Converted has values that were derived from another source, such as Kafka's variables. They override the
	// file, and Environ overrides them. The Text of an entry of a list is an inline table of TOML.
	Converted []Value

	// StoredNode returns the node id that is stored in a data directory, or false if there is none. Load
	// uses it to pick the node's entry of [[peers]] when node_id is not set. It may be nil.
	StoredNode func(dataDir string) (id int32, found bool)
	// Asking is set by a client tool that loads the configuration only to connect to a node. node_id may
	// then be missing even if [[peers]] lists several nodes.
	Asking bool

	origins origins // filled in unless it is nil
}

// pathVariable names the configuration file in the environment. The program reads it before Load.
const pathVariable = "CHRONIK_CONFIG"

const peersVariable = "CHRONIK_CLUSTER_PEERS"

// cliVariables are the environment variables of the CLI. A node ignores them without a warning.
var cliVariables = []string{
	"CHRONIK_SERVER", "CHRONIK_PROFILE", "CHRONIK_PROFILES", "CHRONIK_USER", "CHRONIK_PASSWORD",
	"CHRONIK_REGISTRY_URL", "CHRONIK_REGISTRY_USER", "CHRONIK_REGISTRY_PASSWORD", "CHRONIK_REGISTRY_TOKEN",
	"CHRONIK_KAFKA_ENV",
}

// maxFileBytes is the largest configuration file, so that a wrong path to something large is noticed at once.
const maxFileBytes = 1 << 20

// Load applies the file, the environment and the flags over the defaults, in that order, and returns the
// completed configuration. The strings are warnings for the log, for example that localhost is advertised
// because no address was configured. The error, if any, is an *Error that lists the problems. Load reads the
// files that the sources name for secrets, such as peer_secret_file.
func Load(source Source) (Config, []string, error) {
	c := Default()
	c.NodeID = notGiven
	if source.origins == nil {
		source.origins = origins{}
	}
	var found problems
	switch {
	case source.Path == "":
	case len(source.Text) > maxFileBytes:
		reason := fmt.Sprintf("has %d bytes; a configuration has at most %d", len(source.Text), maxFileBytes)
		found.add(source.Path, "", reason)
	default:
		file := tomlFile{name: source.Path, config: &c, problems: &found, origins: source.origins}
		file.apply(source.Text)
	}
	applyConverted(&c, source.Converted, source.origins, &found)
	notes := applyEnviron(&c, &source, &found)
	applyFlags(&c, source.Flags, source.origins, &found)
	c.expandPaths(variable(source.Environ, "HOME"), &found)
	skipped := c.readSecretFiles(&source, &found)
	if len(found) > 0 { // Values that did not parse would only cause further, confusing problems.
		return c, notes, &Error{Problems: found}
	}
	c.noteNamed(source.origins)
	c.findNodeID(&source, &found)
	c.applyLoginVariables(source.Environ)
	c.applyDefaultHost(source.Environ, &found)
	c.applyEmptyPrefixes(source.Environ)
	c.applyAdvertiseVariables(&source, &found)
	c.Limits.completeBurst(source.origins["limits.connection_memory"] != "")
	more, err := c.Complete()
	if others, ok := errors.AsType[*Error](err); ok {
		found = append(found, others.Problems...)
	}
	if len(found) > 0 {
		err = &Error{Problems: append(skipped, found...)}
	}
	return c, append(notes, more...), err
}

func applyConverted(c *Config, values []Value, origins origins, found *problems) {
	for _, value := range values {
		s, known := find(value.Key)
		if !known {
			entry := tomlFile{name: value.Origin, unnumbered: true, config: c, problems: found, origins: origins}
			entry.apply(fmt.Appendf(nil, "%s = [%s]", value.Key, value.Text))
			continue
		}
		origins.add(s.Key, value.Origin)
		if err := s.set(c, value.Text); err != nil {
			found.add(value.Origin, s.Key, err.Error())
		}
	}
}

// applyEnviron applies environment variables. If a setting has several names, the first one wins:
// CHRONIK_ADVERTISE over CHRONIK_ADVERTISED_ADDR.
func applyEnviron(c *Config, source *Source, found *problems) []string {
	values, origins := make(map[string]string), source.origins
	for _, pair := range source.Environ {
		name, value, _ := strings.Cut(pair, "=")
		if name = trim(name); strings.HasPrefix(name, "CHRONIK_") && clean(value) != "" {
			values[name] = value
		}
	}
	known := append([]string{pathVariable, peersVariable, defaultHostVariable}, cliVariables...)
	for _, s := range settings {
		known = append(known, s.Env...)
		if name := s.Env[0]; s.isSecret {
			known = append(known, name+fileVariableSuffix)
			if c.applyFileVariable(secretPlace{key: s.Key}, name, values, found) {
				origins.add(s.Key, "environment "+name+fileVariableSuffix)
			}
		}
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
	known = append(known, c.applyListenerVariables(values, origins, found)...)
	if source.Asking {
		found = nil // A command has to reach its node, whatever else the shell has.
	}
	return unknownVariables(values, known, found)
}

// unknownVariables notes the variables that are no settings, since they may belong to another program. One
// that is nearly a setting is a problem, unless found is nil: the default would apply in its place.
func unknownVariables(values map[string]string, known []string, found *problems) (notes []string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if slices.Contains(known, name) || isOfKubernetes(name) {
			continue
		}
		reason := "is not a setting"
		if near, ok := spelling.Nearest(name, known); ok && spelling.Distance(name, near) <= 2 {
			if reason += "; did you mean " + near + "?"; found != nil && !slices.Contains(cliVariables, near) {
				found.add("environment "+name, "", reason)
				continue
			}
		}
		notes = append(notes, name+" in the environment "+reason)
	}
	return notes
}

// isOfKubernetes reports whether name looks like a variable that Kubernetes injects for a Service. A Service
// called chronik yields CHRONIK_SERVICE_HOST and CHRONIK_PORT_9092_TCP.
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

// findNodeID determines the id of a node that was not given one. With several peers or join it must not
// guess: two nodes with the same id would write over each other's records.
func (c *Config) findNodeID(source *Source, found *problems) {
	if c.NodeID != notGiven {
		return
	}
	c.NodeID = 1
	if !c.Enabled || source.Asking || len(c.Peers) == 0 && c.Join == "" {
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
	if len(c.Peers) == 0 {
		found.add("", "node_id", "is missing, and a node that joins needs an id that is not in use; "+
			"give one with node_id, CHRONIK_NODE_ID or --node-id")
		return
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
		expand := expandPath
		if s.isPaths {
			expand = expandPathList
		} else if !s.isPath {
			continue
		}
		field := s.field(c)
		path, err := expand(field.String(), home)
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
		for key, field := range map[string]*string{"cert": &t.Cert, "key": &t.Key, "ca": &t.CA, "crl": &t.CRL} {
			path, err := expandPath(*field, home)
			if err != nil {
				found.add("", listenersKey+".tls."+key, err.Error())
				continue
			}
			*field = path
		}
	}
}

// Path returns the configuration file that CHRONIK_CONFIG names in environ, cleaned by FilePath, or "" if
// the variable is not set.
func Path(environ []string) string { return FilePath(variable(environ, pathVariable), environ) }

// FilePath cleans the path of a configuration file. It strips surrounding blanks, invisible characters and
// quotes, and expands a leading ~ to the HOME of environ.
func FilePath(text string, environ []string) string {
	text = clean(text)
	if path, err := expandPath(text, variable(environ, "HOME")); err == nil {
		return path
	}
	return text // opening it fails with an error that shows this name
}

// Problem is one error in a configuration. Reason describes it for an operator.
type Problem struct {
	// Origin is the source of the wrong value, such as "chronik.toml:12", "environment CHRONIK_BIND" or
	// "--bind". It may be empty.
	Origin string
	// Key is the key of the setting. It is empty for a problem of the whole file, such as a syntax error.
	Key    string
	Reason string
}

// String formats the problem as "origin: key: reason", without the parts that are empty.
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

// maxProblems is how many are worth reporting; a file with more is not a configuration.
const maxProblems = 50

func (p *problems) full() bool { return len(*p) >= maxProblems }

func (p *problems) add(origin, key, reason string) {
	if p.full() {
		return
	}
	*p = append(*p, Problem{Origin: origin, Key: redact.Text(key), Reason: redact.Text(reason)})
}

// Error is the error that Load and Config.Complete return for an invalid configuration. It lists the
// problems that were found.
type Error struct{ Problems []Problem }

// Error returns one line for each problem.
func (e *Error) Error() string {
	lines := make([]string, len(e.Problems))
	for i, problem := range e.Problems {
		lines[i] = problem.String()
	}
	return strings.Join(lines, "\n")
}
