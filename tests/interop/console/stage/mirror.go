package stage

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	testnode "github.com/chronik-go/chronik/tests/harness/node"
)

// Markup is a client id that must stay text.
const Markup = "<img src=x onerror=alert(1)>"

// Standby is a cluster that can be given a mirror.
type Standby struct {
	Cluster *testcluster.Cluster
	Admin   *kadm.Client
	HTTP    *http.Client
	Console string // is the address of a node's HTTP listener
	Logins  bool
}

// Follow starts a single node with the topics clicks and views, and adds the mirror east of it. The second
// partition of clicks has 7 records. The clusters have different quotas for Markup, so the mirror has a note
// about it. The caller stops the node.
func (s Standby) Follow(ctx context.Context) (*testcluster.Node, error) {
	source := &testcluster.Cluster{Network: s.Cluster.Network}
	n := source.Add(testcluster.Settings(1, 1))
	n.Hostname, n.Config.Bind.Kafka, n.Timeout = "east", "east:9092", testnode.Deadline
	n.Network = n.Host()
	if err := n.Start(); err != nil {
		return n, err
	}
	client, err := source.NewClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return n, err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	created, err := admin.CreateTopics(ctx, 3, 1, nil, "clicks", "views")
	if err = errors.Join(err, created.Error()); err != nil {
		return n, err
	}
	for range 7 {
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: "clicks", Partition: 1}).FirstErr(); err != nil {
			return n, err
		}
	}
	for i, one := range []*kadm.Client{admin, s.Admin} {
		altered, err := one.AlterClientQuotas(ctx, []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new(Markup)}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: float64(1000 + i)}},
		}})
		if err != nil {
			return n, err
		}
		if altered[0].Err != nil {
			return n, altered[0].Err
		}
	}
	return n, s.post(ctx, "", api.Add{Mirror: image.Mirror{Name: "east", Seeds: []string{n.Config.Bind.Kafka}}})
}

// FailOver makes topics of the mirror east writable.
func (s Standby) FailOver(ctx context.Context, topics ...string) error {
	return s.post(ctx, "/change", api.Change{Name: "east", Action: api.Failover, Topics: topics, AsIs: true})
}

func (s Standby) post(ctx context.Context, path string, body any) error {
	text, _ := json.Marshal(body) // The requests have only plain values.
	address := s.Console + "/admin/mirrors" + path
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(text))
	if err != nil {
		return err
	}
	if request.Header.Set("Content-Type", "application/json"); s.Logins {
		request.SetBasicAuth(Admin, Password)
	}
	response, err := s.HTTP.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err = io.ReadAll(response.Body)
	if err == nil && (response.StatusCode != http.StatusOK || bytes.Contains(text, []byte(`"refusals":["`))) {
		return fmt.Errorf("%s: %s %s", address, response.Status, text)
	}
	return err
}

// Mirror makes the stage the standby of a new node, which runs until KillSource or the end of the program.
func (s *Stage) Mirror(ctx context.Context) error {
	client, err := s.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	standby := Standby{s.Cluster, kadm.NewClient(client), http.DefaultClient, s.Console(1), s.options.Logins}
	s.source, err = standby.Follow(ctx)
	return err
}

// KillSource ends the node that Mirror has started.
func (s *Stage) KillSource() error {
	if s.source == nil {
		return errors.New("the stage has no mirror")
	}
	return s.source.Kill()
}
