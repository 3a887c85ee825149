package changes

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// portAdvice follows the error of a join address at which no node has answered.
const portAdvice = "join takes the Raft port of a running node (bind.raft, 5001 by default, the " +
	"column RAFT of cluster status), not its Kafka port; a single node needs bind.raft to have one"

var errNewerDirectory = errors.New(
	"that node has no leader, and has seen a newer data directory of this node")

// Discoverer sends this node's discovery requests. It implements metadata.Discoverer.
type Discoverer struct {
	Settings config.Config
	Peers    *link.Peers
	Dir      *datadir.Dir
	Dial     func(ctx context.Context, network, address string) (net.Conn, error) // nil for TCP
}

// Store implements metadata.Discoverer.
func (d *Discoverer) Store(addresses datadir.Addresses) error { return d.Dir.SetAddresses(addresses) }

// Ask implements metadata.Discoverer.
func (d *Discoverer) Ask(c *kit.Context, tasks *kit.BackgroundTasks, address string, join bool) {
	body, err := json.Marshal(discovery.Request{
		Join: join, Kafka: d.kafka(), Incarnation: d.Dir.Incarnation(), Seen: d.Dir.AllSeen(),
	})
	if err != nil {
		panic("BUG: " + err.Error())
	}
	self, result := c.Self(), metadata.Discovered{Address: address}
	ended := func(err error) any {
		if err != nil {
			result.Response = discovery.Response{Outcome: discovery.Wait, Reason: err.Error()}
		}
		if errors.As(err, new(*datadir.RefusedError)) {
			result.Err = err
		}
		return result
	}
	if d.Peers.HasTransport() {
		d.Peers.DiscoverOver(address, body, func(response []byte, err error) {
			result.Response, err = d.decode(response, err)
			self.Tell(ended(err))
		})
		return
	}
	tasks.Go(c, func(ctx context.Context) (err error) {
		if join {
			result.Response, err = d.join(ctx, address, body)
		} else {
			result.Response, err = d.decode(d.Peers.Discover(ctx, address, body))
		}
		return err
	}, ended)
}

// kafka returns the advertised Kafka address, or "" if the configuration does not have its port.
func (d *Discoverer) kafka() string {
	if address := d.Settings.Advertise.Kafka; !strings.HasSuffix(address, ":0") {
		return address
	}
	return ""
}

// decode returns a response, unless it comes from a leaderless node that remembers a later state of this
// node's directory. A forgotten machine must not stop the nodes of a cluster that were restored together.
// The error is a *datadir.RefusedError if a process with that later state is running.
func (d *Discoverer) decode(body []byte, err error) (discovery.Response, error) {
	var response discovery.Response
	if err == nil {
		err = json.Unmarshal(body, &response)
	}
	if err != nil || d.Dir.Verify(response.Seen, link.AnyNode) == nil {
		return response, err
	}
	response.Member = nil
	switch {
	case response.Duplicate:
		err = &datadir.RefusedError{Dir: d.Dir.Path(""), Reason: "is an older copy, and " + response.Reason}
	case !response.HasController:
		err = errNewerDirectory
	}
	return response, err
}

// join asks a join address, which may also be that of an HTTP listener. If the connection is no proof, join
// calls add-node with this node's credentials, so that exactly the rules of that command apply.
func (d *Discoverer) join(ctx context.Context, address string, body []byte) (discovery.Response, error) {
	response, err := d.decode(d.Peers.Discover(ctx, address, body))
	var adminURL string
	switch {
	case errors.As(err, new(link.RemoteError)), errors.As(err, new(*datadir.RefusedError)),
		errors.Is(err, errNewerDirectory):
		return response, err
	case err != nil:
		var raft string
		if raft, adminURL, err = d.findRaftAddress(ctx, address, err); err != nil {
			return response, fmt.Errorf("%s; %s", withoutSourcePorts(err), portAdvice)
		}
		response, err = d.decode(d.Peers.Discover(ctx, raft, body))
	default:
		if scheme, bound, _ := strings.Cut(response.AdminURL, "://"); scheme == "http" || scheme == "https" {
			adminURL = scheme + "://" + onHostOf(address, bound)
		}
	}
	if err != nil || response.Outcome != discovery.Unproven || !d.Dir.Fresh() {
		return response, err
	}
	node := admin.AddNode{ID: d.Settings.NodeID, Kafka: d.kafka(), Raft: d.Settings.Advertise.Raft}
	if err = errors.New("that node has no HTTP listener"); adminURL != "" {
		_, err = d.adminClient(adminURL).Change(ctx, node)
	}
	if err == nil {
		return discovery.Response{Outcome: discovery.Announcing}, nil
	}
	response.Reason = fmt.Sprintf("%s, and add-node has failed (%s). Give this node admin.api_key or "+
		"[join_login], or run on a node of the cluster: chronik-server cluster add-node %d --raft %s",
		response.Reason, withoutSourcePorts(err), node.ID, node.Raft)
	return response, nil
}

// findRaftAddress returns the Raft address and the URL of the node whose HTTP listener is at address. If no
// such listener answers, the error is cause.
func (d *Discoverer) findRaftAddress(
	ctx context.Context, address string, cause error,
) (raft, url string, err error) {
	url = "http://" + address
	status, err := d.adminClient(url).Status(ctx)
	if errors.Is(err, nodeapi.ErrHTTPS) {
		url = "https://" + address
		status, err = d.adminClient(url).Status(ctx)
	}
	switch {
	case errors.As(err, new(*nodeapi.RefusedError)), err != nil && strings.HasPrefix(url, "https:"):
		return "", "", fmt.Errorf("that is an HTTP port, and %w", err)
	case err != nil:
		return "", "", cause
	}
	for _, node := range status.Nodes {
		if node.ID == status.NodeID && node.Raft != "" {
			return onHostOf(address, node.Raft), url, nil
		}
	}
	return "", "", errors.New("that is the HTTP port of a node that has not registered a Raft address")
}

// onHostOf returns the address of another listener of the node at named. A response chooses only the port, or
// another loopback address: credentials go to no machine but the one that the operator has named.
func onHostOf(named, other string) string {
	host, _, _ := net.SplitHostPort(named)         // The configuration was validated.
	otherHost, port, _ := net.SplitHostPort(other) // A malformed address gets port 0, and dialling fails.
	number, _ := strconv.ParseUint(port, 10, 16)
	if discovery.IsLoopback(named) && discovery.IsLoopback(other) {
		host = otherHost
	}
	return net.JoinHostPort(host, strconv.FormatUint(number, 10))
}

// adminClient returns a client with this node's credentials for the HTTP listener at url.
func (d *Discoverer) adminClient(url string) *nodeapi.Client {
	settings, login := &d.Settings, d.Settings.JoinLogin
	var encryption *tls.Config
	if address, encrypted := strings.CutPrefix(url, "https://"); encrypted {
		host, _, _ := net.SplitHostPort(address) // No certificate names an empty host.
		encryption = tlsfiles.Admin(settings).Client(settings, host, login.CA)
	}
	client := nodeapi.At(url, settings.Admin.APIKey, encryption)
	client.DialEachRequest(d.Dial)
	if login.Token != "" {
		client.LogIn(func() (string, error) { return "Bearer " + login.Token, nil }, false)
	} else if login.User != "" {
		basic := base64.StdEncoding.EncodeToString([]byte(login.User + ":" + login.Password))
		client.LogIn(func() (string, error) { return "Basic " + basic, nil }, false)
	}
	return client
}

// sourceAddress matches the local end of a connection in an error of package net.
var sourceAddress = lazy.Regexp(`\S+:\d+->`)

// withoutSourcePorts returns a text that is the same for each attempt, so that it is logged only once.
func withoutSourcePorts(err error) string { return sourceAddress().ReplaceAllString(err.Error(), "") }
