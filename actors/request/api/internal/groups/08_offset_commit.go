package groups

import (
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// OffsetCommit, versions 2-10
//
//	2-4  the client says how long offsets are kept; later only the broker does (KIP-211)
//	6    leader epochs (KIP-320)
//	7    static members (KIP-345)
//	8    flexible
//	9    members of KIP-848 groups
//	10   topic ids instead of names (KIP-848)
//
// Each partition has its own outcome. Those that do not exist are not passed on to the group.
func OffsetCommit(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.OffsetCommitRequest)
	c := &offsetCommitBuilder{request: body}
	commit := groupactor.Commit{
		Version: body.Version, Generation: body.Generation, MemberID: body.MemberID, InstanceID: body.InstanceID,
	}
	retention := time.Duration(-1)
	if body.RetentionTimeMillis >= 0 && body.Version <= 4 {
		retention = time.Duration(body.RetentionTimeMillis) * time.Millisecond
	}
	current, refused := env.Image(), env.Refusal(client, acl.Read, acl.Group(body.Group))
	for i := range body.Topics {
		name := body.Topics[i].Topic
		topic, outcome := common.ResolveTopic(current, body.Version >= 10, name, body.Topics[i].TopicID)
		if code := cmp.Or(refused, common.AuthorizeRead(env, client, topic, name)); code != protocol.None {
			topic, outcome = nil, code
		}
		for _, p := range body.Topics[i].Partitions {
			if _, exists := topic.Partition(p.Partition); !exists {
				c.outcomes = append(c.outcomes, outcome)
				continue
			}
			c.outcomes = append(c.outcomes, common.Forwarded)
			p.LeaderEpoch = common.VisibleEpoch(client, p.LeaderEpoch)
			commit.Items = append(commit.Items, commitItem(topic, &p, retention))
		}
	}
	task := common.NewGroupsTask(env, client)
	task.Respond = c.response
	task.Items = []common.CoordinatorCall{{Key: body.Group, Body: commit}}
	if len(commit.Items) == 0 {
		task.Items[0].Body = nil
	}
	return task
}

func commitItem(topic *image.Topic, p *kmsg.OffsetCommitRequestTopicPartition, retention time.Duration,
) groupactor.CommitItem {
	return groupactor.CommitItem{
		TopicPartition: offsets.TopicPartition{Topic: topic.Name, Partition: p.Partition},
		Offset: records.Offset{
			TopicID: topic.ID, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: records.OrEmpty(p.Metadata),
		},
		Retention: retention,
	}
}

// offsetCommitBuilder builds an OffsetCommit response. outcomes has one code for each partition of the
// request.
type offsetCommitBuilder struct {
	request  *kmsg.OffsetCommitRequest
	outcomes []protocol.Code
}

func (c *offsetCommitBuilder) response(items []common.CoordinatorCall) kmsg.Response {
	codes, _ := items[0].Result.([]protocol.Code)
	response := kmsg.NewPtrOffsetCommitResponse()
	outcomes := common.Outcomes{Known: c.outcomes, Code: items[0].Code, Codes: codes}
	for _, topic := range c.request.Topics {
		answer := kmsg.NewOffsetCommitResponseTopic()
		answer.Topic, answer.TopicID = topic.Topic, topic.TopicID
		for _, p := range topic.Partitions {
			one := kmsg.NewOffsetCommitResponseTopicPartition()
			one.Partition, one.ErrorCode = p.Partition, int16(outcomes.Next())
			answer.Partitions = append(answer.Partitions, one)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}
