package session

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/admintag"
)

// identity is what a node reports about itself, in /admin/health and /admin/status alike.
type identity struct {
	Cluster string `json:"cluster_id"`
	Node    int32  `json:"node_id"`
}

// seed is the first of the target's Kafka addresses that has answered.
type seed struct {
	identity
	address    string
	advertised string // It is the host that the node advertises to clients.
	adminURL   string // It is empty if the HTTP listener is off or not known.
	tagged     bool   // The broker knows admintag.Endpoint.
	local      bool   // The address is one of this machine.

	registryURL string // It is empty if the node runs no schema registry.
	unsupported bool   // The broker does not serve DescribeCluster. It is set together with an error.

	brokers []kmsg.DescribeClusterResponseBroker
}

// NodeChoice says how Node has chosen among the nodes of the cluster. It matters to commands that are about
// the node that is asked.
type NodeChoice struct {
	// Arbitrary is set if Kafka addresses have led to the node, other than a single one in --server.
	Arbitrary bool
	// OwnNodeErr is why the node that the environment describes was passed over without having answered.
	OwnNodeErr error
}

// NodeChoice describes the last result of Node.
func (s *Session) NodeChoice() NodeChoice { return s.choice }

// discoverNode returns a client for an HTTP listener of the cluster that has the target's Kafka addresses.
// Unless a flag has named those, it prefers the environment's own node if that is in the same cluster, since
// health checks and hooks mean that node.
func (s *Session) discoverNode() (*nodeapi.Client, error) {
	s.choice = NodeChoice{}
	own, _, err := ReadSettings(config.Path(s.Environ), s.Environ)
	prefersOwn := err == nil && !s.target.byFlag
	if prefersOwn && (config.Path(s.Environ) != "" || len(own.Peers) > 0) && listsAny(own, s.target.Server) {
		return s.configuredNode(own, s.flags.logsIn())
	}
	found, err := s.describeSeed()
	if err != nil {
		return nil, fmt.Errorf("%w; --config or --admin-url reaches a node without its Kafka listener", err)
	}
	if prefersOwn && (describesNode(s.Environ) || !found.tagged) {
		got, err := s.identifyConfigured(own)
		if s.choice.OwnNodeErr = err; err == nil && got.Cluster == found.Cluster {
			return s.configuredNode(own, s.flags.logsIn())
		}
	}
	s.choice.Arbitrary = len(s.flags.Server) != 1
	address, err := s.verifiedURL(found)
	if err != nil {
		return nil, fmt.Errorf("%w; name the HTTP listener with --admin-url or admin_url of a profile, "+
			"or run the command on the node with --config FILE", err)
	}
	if prefersOwn && describesNode(s.Environ) && s.choice.OwnNodeErr == nil {
		s.Note("Note: asking node %d at %s; the node of this environment is in another cluster",
			found.Node, found.address)
	}
	return s.nodeAt(address, s.flags.logsIn())
}

// describesNode reports whether the environment says how to reach the HTTP listener of a node.
func describesNode(environ []string) bool {
	return slices.ContainsFunc([]string{"CONFIG", "NODE_ID", "BIND_METRICS", "ADMIN_TLS_CERT"},
		func(name string) bool { return config.Variable(environ, "CHRONIK_"+name) != "" })
}

// listsAny reports whether a configuration has one of the addresses, for a listener or a peer.
func listsAny(settings *config.Config, addresses []string) bool {
	var known []string
	for _, listener := range settings.KafkaListeners() {
		local, _ := nodeapi.Dialable("", listener.Bind) // An empty address matches nothing.
		known = append(known, listener.Advertise, local, strings.Replace(local, "127.0.0.1:", "localhost:", 1))
	}
	for _, peer := range settings.Peers {
		known = append(known, peer.Kafka)
	}
	return slices.ContainsFunc(addresses, func(one string) bool { return slices.Contains(known, one) })
}

func (s *Session) describeSeed() (found seed, err error) {
	defer s.closeAfter(len(s.open)) // Otherwise the command would find itself among the node's clients.
	client, err := s.Client()
	if err != nil {
		return found, err
	}
	for i, one := range client.SeedBrokers() {
		request := kmsg.NewPtrDescribeClusterRequest()
		request.IncludeFencedBrokers = true
		admintag.Endpoint{}.AddTo(&request.UnknownTags)
		var response *kmsg.DescribeClusterResponse
		if response, err = request.RequestWith(s.Context, one); err == nil {
			err = kerr.ErrorForCode(response.ErrorCode)
		}
		if err != nil {
			continue
		}
		endpoint, tagged := admintag.Find(&response.UnknownTags)
		found.identity = identity{response.ClusterID, endpoint.NodeID}
		found.address, found.adminURL, found.tagged = s.target.Server[i], endpoint.URL, tagged
		found.registryURL, found.brokers = admintag.FindRegistry(&response.UnknownTags), response.Brokers
		addresses, _ := net.DefaultResolver.LookupHost(s.Context, found.host()) // A failure means not local.
		found.local = slices.ContainsFunc(addresses, isThisMachine)
		for _, member := range response.Brokers {
			if member.NodeID == found.Node {
				found.advertised = member.Host
			}
		}
		return found, nil
	}
	found.address, found.unsupported = s.target.Server[0], lacksDescribeCluster(s.Context, client, err)
	return found, s.target.explainConnectError(err)
}

// identifyConfigured asks the node with these settings who it is.
func (s *Session) identifyConfigured(settings *config.Config) (identity, error) {
	node, err := nodeapi.New(*settings, s.target.CA)
	if err != nil {
		return identity{}, err
	}
	return s.identify(node)
}

// identify asks a node who it is. The health route needs no credentials, and answers with any status code.
func (s *Session) identify(node *nodeapi.Client) (got identity, err error) {
	_, body, err := node.Call(s.Context, nodeapi.RequestTimeout, http.MethodGet, "/admin/health", nil)
	if err == nil && (json.Unmarshal(body, &got) != nil || got.Cluster == "") {
		err = node.Read(s.Context, "/admin/status", &got) // It says why the node does not tell.
	}
	return got, err
}

// verifiedURL returns a URL at which the seed's own HTTP listener answers. It sends no password or API key,
// since another cluster may have that port on this machine, or behind a port mapping.
func (s *Session) verifiedURL(found seed) (string, error) {
	bound, err := url.Parse(found.adminURL)
	switch {
	case !found.tagged || err != nil:
		return "", fmt.Errorf("%s names no HTTP listener: it is Apache Kafka or an older version", found.address)
	case found.adminURL == "":
		return "", fmt.Errorf("bind.metrics of node %d at %s is off", found.Node, found.address)
	}
	var failures []string
	for _, host := range found.hosts(bound, s.target.TLS) {
		address := bound.Scheme + "://" + net.JoinHostPort(host, bound.Port())
		encryption, err := s.target.httpsConfig(host)
		if err != nil {
			return "", err
		}
		got, err := s.identify(nodeapi.At(address, "", encryption))
		if err == nil && got == found.identity {
			return address, nil
		}
		if err == nil {
			err = fmt.Errorf("%s is node %d of cluster %s", address, got.Node, got.Cluster)
		}
		failures = append(failures, err.Error())
	}
	return "", fmt.Errorf("%s is node %d of cluster %s, whose bind.metrics %s cannot be used from here (%s)",
		found.address, found.Node, found.Cluster, bound.Host, strings.Join(failures, "; "))
}

// hosts returns where the HTTP listener may be. Passwords are sent over HTTPS, so for that only a broker
// whose certificate was verified may name a further machine. A broker elsewhere never leads to this machine,
// where any user, or a copy of the node, can answer with the same ids.
func (f seed) hosts(bound *url.URL, verified bool) []string {
	typed := f.host()
	hosts := []string{typed}
	switch ip := net.ParseIP(bound.Hostname()); {
	case ip.IsLoopback():
		hosts = []string{bound.Hostname(), typed}
	case bound.Scheme == "https" && !verified:
	case ip.IsUnspecified():
		hosts = append(hosts, cmp.Or(f.advertised, typed))
	default:
		hosts = append(hosts, cmp.Or(f.advertised, typed), bound.Hostname())
	}
	if !f.local {
		hosts = slices.DeleteFunc(hosts, isThisMachine)
	}
	return slices.Compact(hosts)
}

func (f seed) host() string {
	host, _, _ := net.SplitHostPort(f.address) // The address is a result of hostPort.
	return host
}

// isThisMachine reports whether a host is local, or the unspecified address that stands for all local ones.
func isThisMachine(host string) bool {
	return nodeapi.IsLocal(host) || net.ParseIP(host).IsUnspecified()
}

// discoverServers asks the node at the admin URL for its cluster id, and for the Kafka addresses unless the
// environment has some.
func (s *Session) discoverServers() error {
	node, err := s.Node()
	if err != nil {
		return err
	}
	t := s.target
	if len(t.Server) > 0 {
		got, err := s.identify(node) // Unlike the status, this needs no permission.
		t.clusterID = got.Cluster
		return err
	}
	status, err := node.Status(s.Context)
	if err != nil {
		return err
	}
	if t.Server, err = t.serversIn(&status); err == nil {
		t.clusterID = status.ClusterID
	}
	return err
}

// serversIn returns the Kafka addresses in the status from the admin URL. A Kafka login precedes the
// comparison of the cluster ids, so it follows no addresses that have crossed the network unencrypted.
func (t *target) serversIn(status *admin.Status) (found servers, err error) {
	at, _ := url.Parse(strings.TrimSpace(t.AdminURL)) // nodeAt has checked the URL.
	if (t.User != "" || t.Mechanism != "") && at.Scheme != "https" && !isThisMachine(at.Hostname()) {
		return nil, ops.Misuse("a login does not go to Kafka addresses that were learned over plain HTTP; " +
			"name the Kafka listener with --server")
	}
	for _, one := range status.Nodes {
		if one.Alive && one.Kafka != "" {
			found = append(found, one.Kafka)
		}
	}
	if len(found) == 0 {
		err = errors.New("the node at the admin URL knows no Kafka listener; name one with --server")
	}
	return found, err
}

// verifyCluster fails if an admin URL has selected the cluster, and the client has reached another one.
func (s *Session) verifyCluster(client *kgo.Client) error {
	if !s.target.byAdminURL {
		return nil
	}
	response, err := kmsg.NewPtrDescribeClusterRequest().RequestWith(s.Context, client)
	if err == nil && response.ClusterID != s.target.clusterID {
		err = fmt.Errorf("the admin URL belongs to cluster %s, but %s to cluster %s; "+
			"name the Kafka listener with --server",
			s.target.clusterID, strings.Join(s.target.Server, ", "), response.ClusterID)
	}
	return err
}
