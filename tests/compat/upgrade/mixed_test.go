package upgrade

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// TestNodesOfTwoVersionsChangeTheSameCluster asks each node for changes while some have the older version and some the
// present one, and each is the controller for a while. All of them understand what the others have written.
func TestNodesOfTwoVersionsChangeTheSameCluster(t *testing.T) {
	t.Parallel()
	c := startReleased(t, latestRelease(t), "CHRONIK_ACCESS_ACLS=true", "CHRONIK_ACCESS_SUPER_USERS=User:ANONYMOUS",
		"CHRONIK_GROUPS_OFFSETS_PARTITIONS=3")
	c.Expect("set admin.require_login")
	var names []string
	for _, n := range c.Members() {
		n.Stop()
		n.Binary = current
		n.Start()
		for _, through := range c.Members() {
			name := fmt.Sprintf("through-%d-with-%d-new", through.ID, n.ID)
			change(t, c, through, name)
			names = append(names, name)
		}
		c.AwaitInSync(node.Deadline, names...)
	}
	for _, n := range c.Members() { // Each node reads all changes from its disk.
		n.Stop()
		n.Start()
	}
	c.AwaitInSync(node.Deadline, names...)
	c.Until(node.Deadline, "all changes", func(ctx context.Context) error {
		d, err := describe(ctx, endpointOf(c), false)
		for _, name := range names {
			err = errors.Join(err, checkChanged(d.String(), name))
		}
		return err
	})
}

// change makes topics, a config, an ACL, an offset and a record through one node, and deletes a topic.
func change(t *testing.T, c *lab.Cluster, n *lab.Node, name string) {
	t.Helper()
	// These versions of the requests name topics, where later ones have ids.
	client := c.Client(n, kgo.MaxVersions(kversion.V3_8_0()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.UnknownTopicRetries(-1))
	defer client.Close()
	create(t, c, client, name, 2, 2)
	create(t, c, client, name+"-deleted", 2, 2)
	retry(t, c, "delete a topic", kerr.UnknownTopicOrPartition, func(ctx context.Context) error {
		return topics.Delete(ctx, client, name+"-deleted")
	})
	retry(t, c, "change "+name, nil, func(ctx context.Context) error {
		return errors.Join(topics.Configure(ctx, client, name, "retention.ms", "123456789"), allow(ctx, client, name),
			commit(ctx, client, name))
	})
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	must(t, client.ProduceSync(ctx, &kgo.Record{Topic: name, Value: []byte(name)}).FirstErr())
}

// checkChanged fails unless a description shows everything that change has done.
func checkChanged(text, name string) error {
	if strings.Contains(text, name+"-deleted") {
		return fmt.Errorf("the topic %s-deleted exists", name)
	}
	for _, format := range []string{
		"config of %q: retention.ms=123456789", "acl TOPIC LITERAL %s: ALLOW User:reader READ", "offset of %s-0: 1,",
		"%s-0 0-1, stable to 1, aborted []: 1 records",
	} {
		if want := fmt.Sprintf(format, name); !strings.Contains(text, want) {
			return fmt.Errorf("the description lacks %q", want)
		}
	}
	return nil
}

// allow adds an ACL for a topic.
func allow(ctx context.Context, client kmsg.Requestor, name string) error {
	one := kmsg.NewCreateACLsRequestCreation()
	one.ResourceType, one.ResourceName = kmsg.ACLResourceTypeTopic, name
	one.ResourcePatternType, one.Principal, one.Host = kmsg.ACLResourcePatternTypeLiteral, "User:reader", "*"
	one.Operation, one.PermissionType = kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow
	request := kmsg.NewPtrCreateACLsRequest()
	request.Creations = append(request.Creations, one)
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return fmt.Errorf("create an ACL: %w", err)
	}
	return kerr.ErrorForCode(answer.Results[0].ErrorCode)
}

// commit notes an offset for a group of the same name.
func commit(ctx context.Context, client *kgo.Client, name string) error {
	partition := kmsg.NewOffsetCommitRequestTopicPartition()
	partition.Offset = 1
	topic := kmsg.NewOffsetCommitRequestTopic()
	topic.Topic, topic.Partitions = name, append(topic.Partitions, partition)
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Generation = name, -1
	request.Topics = append(request.Topics, topic)
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return fmt.Errorf("commit an offset: %w", err)
	}
	return kerr.ErrorForCode(answer.Topics[0].Partitions[0].ErrorCode)
}
