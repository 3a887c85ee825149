package setup

import (
	"bytes"
	"embed"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"unicode/utf16"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/pki"
)

// The ports of the first node on a machine. Each further node there takes the next ones.
const firstKafkaPort, firstRaftPort, firstHTTPPort = 9092, 5001, 10001

//go:embed templates
var templates embed.FS

// cluster is what the files are made from. The templates read its exported fields and methods.
type cluster struct {
	Dir      string // absolute
	InPlace  bool
	Backup   string
	Nodes    []*node
	Password string
}

type node struct {
	Cluster *cluster
	ID      int32
	Host    string

	Kafka, Raft               string // as advertised; a running node may have no Raft address
	BindKafka, BindRaft, HTTP string

	open *openNode // It is nil for a new node.
}

// addNew adds the node at HOST or HOST:PORT.
func (c *cluster) addNew(given string) error {
	host, port, err := net.SplitHostPort(given)
	if err != nil {
		host = given
	} else if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 {
		return ops.Misuse("%q has no port from 1 to 65535", given)
	}
	if host, err = pki.ParseHost(host); err != nil {
		return ops.Misuse("%v", err)
	}
	if strings.HasPrefix(host, "*") || strings.HasSuffix(host, ".toml") {
		return ops.Misuse("%q is not the host of one node; configuration files need --from", given)
	}
	n := &node{Cluster: c, ID: int32(len(c.Nodes) + 1), Host: host}
	earlier := 0
	for _, other := range c.Nodes {
		if other.sharesMachine(n) {
			earlier++
		}
	}
	if port == "" {
		port = strconv.Itoa(firstKafkaPort + earlier)
	}
	bind, raftPort := "0.0.0.0", strconv.Itoa(firstRaftPort+earlier)
	if config.IsLoopback(host) {
		bind = strings.Replace(host, "localhost", "127.0.0.1", 1)
	}
	n.Kafka, n.BindKafka = net.JoinHostPort(host, port), net.JoinHostPort(bind, port)
	n.Raft, n.BindRaft = net.JoinHostPort(host, raftPort), net.JoinHostPort(bind, raftPort)
	n.HTTP = net.JoinHostPort(bind, strconv.Itoa(firstHTTPPort+earlier))
	c.Nodes = append(c.Nodes, n)
	return nil
}

// check refuses nodes that could not run together.
func (c *cluster) check() error {
	for i, n := range c.Nodes {
		for _, other := range c.Nodes[:i] {
			switch {
			case n.ID == other.ID:
				return ops.Misuse("two files are those of node %d", n.ID)
			case config.IsLoopback(n.Host) != config.IsLoopback(other.Host):
				return ops.Misuse("%s and %s cannot reach each other, since one is on loopback", other.Host, n.Host)
			case n.sharesMachine(other) && !c.InPlace:
				return ops.Misuse("nodes %d and %d are on one machine, where the packages run only one; "+
					"with --in-place they can share it", other.ID, n.ID)
			case n.Kafka == other.Kafka:
				return ops.Misuse("nodes %d and %d both have the address %s", other.ID, n.ID, n.Kafka)
			}
		}
	}
	for _, n := range c.Nodes {
		if n.open != nil {
			if err := n.checkPeers(); err != nil {
				return err
			}
		}
	}
	if c.Backup != "" {
		flags := map[string]string{"remote.url": c.Backup}
		if _, _, err := config.Load(config.Source{Flags: flags}); err != nil {
			return ops.Misuse("--backup: %v", err)
		}
	}
	return nil
}

func (c *cluster) warnings() (all []string) {
	if n := c.Nodes[0]; len(c.Nodes) == 1 && n.open == nil && c.Backup == "" {
		all = append(all, "a single node passes config check --production only with backups; see --backup")
	}
	if slices.ContainsFunc(c.Nodes, func(n *node) bool { return n.HasRegistry() }) {
		all = append(all, "from the first restart on, the clients of the schema registry need HTTPS and a login")
	}
	return all
}

// Servers returns the bootstrap servers.
func (c *cluster) Servers() string {
	var all []string
	for _, n := range c.Nodes {
		all = append(all, n.Kafka)
	}
	return strings.Join(all, ",")
}

// Folder returns the name of the node's folder.
func (n *node) Folder() string { return fmt.Sprint("node-", n.ID) }

// Path returns where the running node finds a file of its folder.
func (n *node) Path(name string) string {
	if n.Cluster.InPlace {
		return filepath.Join(n.Cluster.Dir, n.Folder(), name)
	}
	return "/etc/chronik/" + name
}

func (n *node) sharesMachine(other *node) bool {
	return n.Host == other.Host || config.IsLoopback(n.Host) && config.IsLoopback(other.Host)
}

// render panics on an error, since the templates are a part of the program.
func render(name string, data any) []byte {
	functions := template.FuncMap{"toml": strconv.Quote, "java": javaText}
	var text bytes.Buffer
	all := template.Must(template.New("").Funcs(functions).ParseFS(templates, "templates/*"))
	if err := all.ExecuteTemplate(&text, name, data); err != nil {
		panic("BUG: " + err.Error())
	}
	return text.Bytes()
}

// javaText escapes what is not ASCII, because Kafka's tools read properties as ISO 8859-1.
func javaText(text string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		if unit < 0x80 {
			b.WriteByte(byte(unit))
		} else {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}
