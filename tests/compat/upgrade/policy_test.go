package upgrade

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// withoutPolicy is the last release in which each node applies its own file.
const withoutPolicy = "0.3.0"

// Node n is the preferred leader of partition n-1 of these topics.
const (
	replicatedTopic = "replicated"
	soleTopic       = "sole"    // has one replica, which leads before its node has heard from any other
	controlTopic    = "control" // has one replica, and a short retention of its own
	guardedTopic    = "guarded" // has an ACL for another user
)

const day = 24 * time.Hour

// TestFilesThatDisagreeDeleteNothing upgrades by a full stop a cluster with records of 30 days, which only the
// file of node 2 keeps: node 1 names an hour, and node 3 has the default of a week. Only node 2 has ACLs, too.
func TestFilesThatDisagreeDeleteNothing(t *testing.T) {
	t.Parallel()
	// The release would delete by its own file whatever it happens to lead, so its retention never runs.
	c := newReleased(t, withoutPolicy, "CHRONIK_LOG_RETENTION_CHECK_INTERVAL=24h",
		"CHRONIK_TOPICS_PARTITIONS=5", "CHRONIK_LOG_RETENTION_BYTES=1GiB", "CHRONIK_ACCESS_OPEN_UNRULED=true",
		"CHRONIK_RECONCILER_AUTOMATIC_MOVES=off", "CHRONIK_ADMIN_REQUIRE_LOGIN=false")
	c.Expect("set admin.require_login|^client lacks a permission$")
	c.Node(1).Env = []string{"CHRONIK_ACCESS_ACLS=false", "CHRONIK_LOG_RETENTION_TIME=1h"}
	c.Node(2).Env = []string{"CHRONIK_ACCESS_ACLS=true", "CHRONIK_LOG_RETENTION_TIME=90d"}
	c.Node(3).Env = []string{"CHRONIK_ACCESS_ACLS=false"}
	c.StartAll()
	fillOldRecords(t, c)

	for _, n := range c.Members() {
		n.Stop()
		n.Binary, n.Env = current, append(n.Env, "CHRONIK_LOG_RETENTION_CHECK_INTERVAL=20ms")
	}
	// Node 2 is the last, so the others must delete nothing until they have heard from it.
	c.Node(1).Launch()
	c.Node(3).Start()
	c.Node(1).AwaitReady()
	expectKept(c, c.Node(1), 0)
	expectKept(c, c.Node(3), 2)
	c.Node(2).Start()
	for _, n := range c.Members() {
		expectStrictest(c, n)
	}
	for _, n := range c.Members() {
		awaitBrokerConfigs(c, n, map[string]string{
			"log.retention.ms": fmt.Sprint((90 * day).Milliseconds()), "log.retention.bytes": fmt.Sprint(1 << 30),
			"num.partitions": "5", "auto.create.topics.enable": "false",
		})
	}
	c.Node(1).Stop() // It starts with the stored policy for the first time.
	c.Node(1).Start()
	for _, n := range c.Members() {
		expectStrictest(c, n)
	}
}

func fillOldRecords(t *testing.T, c *lab.Cluster) {
	c.CreateAssigned(replicatedTopic, [][]int32{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}})
	for _, name := range []string{soleTopic, controlTopic, guardedTopic} {
		configs := map[string]string{"min.insync.replicas": "1"}
		if name == controlTopic {
			configs["retention.ms"] = "3600000"
		}
		c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
			return topics.CreateAssigned(ctx, client, name, [][]int32{{1}, {2}, {3}}, configs)
		})
	}
	c.AwaitInSync(node.Deadline, replicatedTopic, soleTopic, controlTopic)
	client := oldRecordsClient(c, c.Node(2))
	defer client.Close()
	for _, n := range c.Members() {
		retry(t, c, "write old records", nil, func(ctx context.Context) error {
			return writeOld(ctx, client, n, replicatedTopic, soleTopic).FirstErr()
		})
	}
	retry(t, c, "create an ACL", nil, func(ctx context.Context) error {
		return allow(ctx, client.Broker(2), guardedTopic)
	})
}

// oldRecordsClient has no delivery timeout, which would count from the timestamp of a record.
func oldRecordsClient(c *lab.Cluster, n *lab.Node) *kgo.Client {
	return c.Client(n, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite(),
		kgo.RecordDeliveryTimeout(0), kgo.UnknownTopicRetries(-1))
}

// writeOld writes a record of 30 days to the node's partition of each topic.
func writeOld(ctx context.Context, client *kgo.Client, n *lab.Node, names ...string) kgo.ProduceResults {
	var records []*kgo.Record
	past := time.Now().Add(-30 * day)
	for _, name := range names {
		records = append(records, &kgo.Record{Topic: name, Partition: n.ID - 1, Timestamp: past})
	}
	return client.ProduceSync(ctx, records...)
}

// expectStrictest checks that an upgraded node applies the values of node 2, and reports the disagreement.
func expectStrictest(c *lab.Cluster, n *lab.Node) {
	c.AwaitInSync(node.Deadline, replicatedTopic, soleTopic, controlTopic)
	client := oldRecordsClient(c, n)
	defer client.Close()
	until := func(what string, check func(context.Context) error) {
		c.Until(node.Deadline, fmt.Sprintf("node %d %s", n.ID, what), check)
	}
	until("names the disagreement", func(ctx context.Context) error { return checkDisagreement(ctx, c, n) })
	until("enforces ACLs", func(ctx context.Context) error { return checkGuarded(ctx, n) })
	expectKept(c, n, 0, 1, 2)
}

// expectKept lets retention run on a node, and checks that some partitions still have all their records.
func expectKept(c *lab.Cluster, n *lab.Node, partitions ...int32) {
	client := oldRecordsClient(c, n)
	defer client.Close()
	c.Until(node.Deadline, fmt.Sprint("retention on node ", n.ID), func(ctx context.Context) error {
		return leadSweep(ctx, client, n)
	})
	for _, name := range []string{replicatedTopic, soleTopic} {
		for _, partition := range partitions {
			c.Until(node.Deadline, "the records of "+name, func(ctx context.Context) error {
				start, err := startOf(ctx, client, name, partition)
				if err == nil && start > 0 {
					return lab.Permanent(fmt.Errorf("got the start offset %d of %s-%d, want 0", start, name, partition))
				}
				return err
			})
		}
	}
}

// startOf returns the log start offset of one partition, whether or not the others have a leader.
func startOf(ctx context.Context, client *kgo.Client, name string, partition int32) (int64, error) {
	asked := kmsg.NewListOffsetsRequestTopicPartition()
	asked.Partition, asked.Timestamp = partition, -2
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{asked}}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return 0, err
	}
	answer := response.Topics[0].Partitions[0]
	return answer.Offset, kerr.ErrorForCode(answer.ErrorCode)
}

// leadSweep fails unless the node leads its partitions throughout a retention sweep. One sweep visits all
// partitions, so it has ended when a later one deletes a second control record. Whatever it has proposed is
// applied before the records that are written after that.
func leadSweep(ctx context.Context, client *kgo.Client, n *lab.Node) error {
	before, err := leaderEpoch(ctx, n)
	if err != nil {
		election := kmsg.NewPtrElectLeadersRequest()
		election.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: replicatedTopic, Partitions: []int32{n.ID - 1}}}
		_, electionErr := n.Ask(ctx, election)
		return errors.Join(err, electionErr)
	}
	for range 2 {
		if err := expireControl(ctx, client, n); err != nil {
			return err
		}
	}
	if err := writeOld(ctx, client, n, replicatedTopic, soleTopic).FirstErr(); err != nil {
		return err
	}
	after, err := leaderEpoch(ctx, n)
	if err == nil && after != before {
		err = fmt.Errorf("the leader epoch has changed from %d to %d", before, after)
	}
	return err
}

// leaderEpoch fails unless the node leads its partition of replicatedTopic.
func leaderEpoch(ctx context.Context, n *lab.Node) (int32, error) {
	view, err := n.View(ctx, replicatedTopic)
	if err != nil {
		return 0, err
	}
	if !slices.Contains(lab.LedBy(n.ID, view[replicatedTopic]), n.ID-1) {
		return 0, fmt.Errorf("got the partitions %+v, want the preferred leader", view)
	}
	return view[replicatedTopic][n.ID-1].Epoch, nil
}

// expireControl writes an old record to controlTopic, and waits until the node has deleted it.
func expireControl(ctx context.Context, client *kgo.Client, n *lab.Node) error {
	written, err := writeOld(ctx, client, n, controlTopic).First()
	if err != nil {
		return err
	}
	return lab.Poll(ctx, node.Deadline, func(ctx context.Context) error {
		start, err := startOf(ctx, client, controlTopic, written.Partition)
		if err == nil && start <= written.Offset {
			err = errors.New("retention has not deleted the control record")
		}
		return err
	})
}

func checkGuarded(ctx context.Context, n *lab.Node) error {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: new(guardedTopic)}}
	response, err := n.Ask(ctx, request)
	if err != nil {
		return err
	}
	code := response.(*kmsg.MetadataResponse).Topics[0].ErrorCode
	if code != kerr.TopicAuthorizationFailed.Code {
		return lab.Permanent(fmt.Errorf("got the error code %d, want a refusal", code))
	}
	return nil
}

// checkDisagreement fails unless the status names the nodes and values that differ, and none that agree.
func checkDisagreement(ctx context.Context, c *lab.Cluster, n *lab.Node) error {
	status, err := nodeapi.Over(endpoint{dial: c.Dial, http: n.HTTP}, n.ID).Status(ctx)
	if err != nil {
		return err
	}
	text := strings.Join(slices.Concat(status.Problems, status.Warnings), "\n")
	for part, wanted := range map[string]bool{
		`access.acls is "false" on nodes 1, 3 and "true" on node 2, and the cluster applies "true"`: true,

		`log.retention_time is "1h" on node 1`: true, `"90d" on node 2, and the cluster applies "90d"`: true,
		"log.retention_bytes is": false, "topics.partitions is": false, "access.open_unruled is": false,
	} {
		if strings.Contains(text, part) != wanted {
			return fmt.Errorf("the status contains %q: got %t, want %t:\n%s", part, !wanted, wanted, text)
		}
	}
	return nil
}

func awaitBrokerConfigs(c *lab.Cluster, n *lab.Node, want map[string]string) {
	c.Until(node.Deadline, fmt.Sprint("the configs of node ", n.ID), func(ctx context.Context) error {
		request := kmsg.NewPtrDescribeConfigsRequest()
		request.Resources = []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(n.ID)},
		}
		response, err := n.Ask(ctx, request)
		if err != nil {
			return err
		}
		got := map[string]string{}
		for _, config := range response.(*kmsg.DescribeConfigsResponse).Resources[0].Configs {
			if want[config.Name] != "" && config.Value != nil {
				got[config.Name] = *config.Value
			}
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return nil
	})
}
