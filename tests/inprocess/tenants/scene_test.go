package tenants

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/admintag"
)

// scene is a cluster with the tenant a, whose prefix is a-.
type scene struct {
	*testcluster.Cluster
	t      *testing.T
	client *kgo.Client
	admin  *kadm.Client
}

func inScene(t *testing.T, nodes int, limits tenants.Tenant, test func(*scene)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &scene{Cluster: testcluster.Start(t, nodes), t: t}
		s.client = s.Client(t)
		s.admin = kadm.NewClient(s.client)
		limits.Name, limits.Prefix = "a", "a-"
		s.must(s.store(limits))
		test(s)
	})
}

func (s *scene) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *scene) refused(err error, code *kerr.Error, reason string) {
	s.t.Helper()
	if !errors.Is(err, code) || !strings.Contains(err.Error(), reason) {
		s.t.Fatalf("got %v, want %s with %q", err, code.Message, reason)
	}
}

func (s *scene) within(limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(s.t.Context(), limit)
	s.t.Cleanup(cancel)
	return ctx
}

func withMessage(err error, message string) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %s", err, message)
}

func (s *scene) alter(kind kmsg.ConfigResourceType, name, config string, value *string) error {
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: config, Value: value}
	if value == nil {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change},
	}}
	response, err := request.RequestWith(s.within(time.Minute), s.client)
	s.must(err)
	answer, message := response.Resources[0], ""
	if answer.ErrorMessage != nil {
		message = *answer.ErrorMessage
	}
	return withMessage(kerr.ErrorForCode(answer.ErrorCode), message)
}

func (s *scene) store(t tenants.Tenant) error {
	return s.alter(admintag.TenantResource, t.Name, admintag.TenantConfig, new(t.String()))
}

func (s *scene) change(edit func(*tenants.Tenant)) {
	s.t.Helper()
	t := s.status().Tenant
	edit(&t)
	s.must(s.store(t))
}

func (s *scene) status() (status tenants.Status) {
	s.t.Helper()
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: admintag.TenantResource, ResourceName: "a"}}
	response, err := request.RequestWith(s.within(time.Minute), s.client)
	s.must(err)
	s.must(kerr.ErrorForCode(response.Resources[0].ErrorCode))
	s.must(json.Unmarshal([]byte(*response.Resources[0].Configs[0].Value), &status))
	return status
}

// create takes configs as pairs of a name and a value.
func (s *scene) create(topic string, partitions int32, configs ...string) error {
	byName := map[string]*string{}
	for i := 0; i < len(configs); i += 2 {
		byName[configs[i]] = &configs[i+1]
	}
	created, err := s.admin.CreateTopics(s.within(time.Minute), partitions, -1, byName, topic)
	s.must(err)
	return withMessage(created[topic].Err, created[topic].ErrMessage)
}

func (s *scene) config(topic, name string) string {
	s.t.Helper()
	described, err := s.admin.DescribeTopicConfigs(s.within(time.Minute), topic)
	s.must(err)
	for _, config := range described[0].Configs {
		if config.Key == name {
			return config.MaybeValue()
		}
	}
	return ""
}

const recordBytes = 10_000

// producer makes batches of one record, and spreads them evenly over the partitions.
func (s *scene) producer(options ...kgo.Opt) *kgo.Client {
	return s.Client(s.t, append(options, kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.ProducerBatchMaxBytes(recordBytes*3/2))...)
}

func (s *scene) produce(client *kgo.Client, topic string, count int, limit time.Duration) error {
	records := make([]*kgo.Record, count)
	for i := range records {
		records[i] = &kgo.Record{Topic: topic, Value: make([]byte, recordBytes)}
	}
	return client.ProduceSync(s.within(limit), records...).FirstErr()
}

func (s *scene) consume(client *kgo.Client, count int) {
	s.t.Helper()
	for ctx := s.within(10 * time.Minute); count > 0; {
		fetches := client.PollFetches(ctx)
		s.must(fetches.Err())
		count -= fetches.NumRecords()
	}
}

func took(work func()) time.Duration {
	begun := time.Now()
	work()
	return time.Since(begun)
}
