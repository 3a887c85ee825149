package session

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

// clusterIDHeader is in the built-in registry's response to GET /, even if that refuses the caller.
const clusterIDHeader = "Chronik-Cluster-Id"

// discoverRegistry returns a client for the registry of the node that has the target's Kafka address, or
// else for that of another node.
func (s *Session) discoverRegistry() (*sr.Client, error) {
	if s.Connect != nil {
		return nil, ops.ErrNoRegistry
	}
	found, err := s.describeSeed()
	if err != nil && !found.unsupported {
		return nil, err
	}
	if found.registryURL == "" && found.tagged && len(found.brokers) > 1 {
		if found, err = s.nodeWithRegistry(found); err != nil {
			return nil, err
		}
	}
	bound, err := url.Parse(found.registryURL)
	if err != nil || found.registryURL == "" {
		return nil, fmt.Errorf("%w at %s: start the node with --registry, or name a registry with --registry-url",
			ops.ErrNoRegistry, found.address)
	}
	verified := s.target.TLS || s.target.settings != nil
	if bound.Scheme == "https" && !verified && !slices.Contains(s.target.Server, found.address) { // See hosts.
		return nil, fmt.Errorf("the schema registry runs on node %d: give --server %s, or --registry-url",
			found.Node, found.address)
	}
	var failures []string
	for _, host := range found.hosts(bound, verified) {
		encryption, err := s.registryTLS(host)
		if err != nil {
			return nil, err
		}
		address := bound.Scheme + "://" + net.JoinHostPort(host, bound.Port())
		transport := s.newRegistryTransport(encryption)
		if err = verifyRegistry(s.Context, transport, address, found.Cluster); err == nil {
			return s.ownRegistry(address, transport)
		}
		failures = append(failures, address+": "+err.Error())
	}
	return nil, fmt.Errorf("the schema registry of node %d is bound to %s, which cannot be used from here "+
		"(%s); give its address with --registry-url", found.Node, bound.Host, strings.Join(failures, "; "))
}

// nodeWithRegistry asks the other nodes of the cluster, and returns the first that runs a registry, or else
// first. A node that does not answer causes only a warning, so that a cluster without a registry stays
// readable.
func (s *Session) nodeWithRegistry(first seed) (seed, error) {
	defer s.closeAfter(len(s.open))
	client, err := s.Client()
	if err != nil {
		return first, err
	}
	ctx, cancel := context.WithTimeout(s.Context, dialTimeout)
	defer cancel()
	urls, answered := make([]string, len(first.brokers)), make([]bool, len(first.brokers))
	var requests sync.WaitGroup
	for i, broker := range first.brokers {
		if answered[i] = broker.NodeID == first.Node; answered[i] || broker.IsFenced {
			continue
		}
		requests.Go(func() {
			request := kmsg.NewPtrDescribeClusterRequest()
			admintag.Endpoint{}.AddTo(&request.UnknownTags)
			if response, err := request.RequestWith(ctx, client.Broker(int(broker.NodeID))); err == nil {
				urls[i], answered[i] = admintag.FindRegistry(&response.UnknownTags), response.ErrorCode == 0
			}
		})
	}
	requests.Wait()
	for i, broker := range first.brokers {
		if urls[i] != "" {
			return seed{
				identity: identity{first.Cluster, broker.NodeID}, registryURL: urls[i],
				address: net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port))),
				local:   first.local && (isThisMachine(broker.Host) || broker.Host == first.advertised),
			}, nil
		}
	}
	for i, broker := range first.brokers {
		if !answered[i] && s.Context.Err() == nil {
			s.Note("warning: node %d does not answer; if it runs a schema registry, that is not used", broker.NodeID)
		}
	}
	return first, nil
}

// lacksDescribeCluster reports whether DescribeCluster has failed with err because the broker is another
// product, which forbids the request or does not know it.
func lacksDescribeCluster(ctx context.Context, broker kmsg.Requestor, err error) bool {
	if errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, kerr.UnsupportedVersion) {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "chronik", "1"
	versions, err := request.RequestWith(ctx, broker)
	return err == nil && !slices.ContainsFunc(versions.ApiKeys, func(api kmsg.ApiVersionsResponseApiKey) bool {
		return api.ApiKey == kmsg.DescribeCluster.Int16()
	})
}

// registryTLS returns the TLS settings for the cluster's own registry: those of the node's configuration,
// overridden by --ca and --cert, and then by the registry flags.
func (s *Session) registryTLS(host string) (*tls.Config, error) {
	t := s.target
	encryption, err := t.httpsConfig(host)
	if err != nil {
		return nil, err
	}
	if t.settings != nil && t.settings.Registry.TLS.Cert != "" {
		given := encryption.Certificates
		if encryption = tlsfiles.Registry(t.settings).Client(t.settings, host, t.CA); len(given) > 0 {
			encryption.Certificates, encryption.GetClientCertificate = given, nil
		}
	}
	r := s.registryTarget()
	return encryption, r.loadCertificates(encryption)
}

// verifyRegistry fails unless the registry at address belongs to the cluster. Behind a port mapping another
// registry may have that port, which must get no password, and whose ids mean other schemas.
func verifyRegistry(ctx context.Context, transport http.RoundTripper, address, clusterID string) error {
	ctx, cancel := context.WithTimeout(ctx, nodeapi.RequestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address+"/", nil)
	if err != nil {
		return err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if got := response.Header.Get(clusterIDHeader); got == "" || got != clusterID {
		return errors.New("the service there is not the registry of this cluster")
	}
	return nil
}

// ownRegistry returns a client with the session's login. As with the admin API, the login is not sent to
// another machine over plain HTTP.
func (s *Session) ownRegistry(address string, transport *registryTransport) (*sr.Client, error) {
	mechanism, logsIn, err := s.mechanism()
	switch {
	case err != nil:
		return nil, err
	case mechanism == config.GSSAPI:
		transport.advice = noKerberosOverHTTP
		return serde.NewClient(address, transport)
	case !logsIn:
		transport.advice = "log in with --user NAME, or with --mechanism OAUTHBEARER and a token as the password"
		return serde.NewClient(address, transport)
	case !nodeapi.IsConfidential(address):
		return nil, fmt.Errorf("the login is not sent to the schema registry, because %s is plain HTTP on "+
			"another machine: set registry.tls.cert on the node, or give --registry-url and --registry-user", address)
	}
	return serde.NewClient(address, transport, sr.PreReq(func(request *http.Request) error {
		authorization, err := s.authorization(mechanism)
		request.Header.Set("Authorization", authorization)
		return err
	}))
}
