package cluster

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AlterReplicaLogDirs, versions 1-2 (KIP-113)
//
//	2    flexible
//
// A broker has one data directory. Replicas that are in it may be assigned to it, as
// kafka-reassign-partitions does for plans that name directories; there is no other directory to move them
// to.
func AlterReplicaLogDirs(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	return &logDirAlteration{
		ClusterView: common.NewClusterView(env), request: r.Body.(*kmsg.AlterReplicaLogDirsRequest),
		refused: env.Refusal(client, acl.Alter, acl.Cluster),
	}
}

// logDirAlteration is the task of an AlterReplicaLogDirs request.
type logDirAlteration struct {
	common.ClusterView
	request  *kmsg.AlterReplicaLogDirsRequest
	refused  protocol.Code
	response *kmsg.AlterReplicaLogDirsResponse
}

// Start implements call.Task. It blocks on the file system.
func (l *logDirAlteration) Start(*call.Questions) {
	own, _, _ := l.Env.Disk.Describe() // the path is known, whatever the file system says
	l.response = kmsg.NewPtrAlterReplicaLogDirsResponse()
	for _, dir := range l.request.Dirs {
		for _, topic := range dir.Topics {
			answer := kmsg.NewAlterReplicaLogDirsResponseTopic()
			answer.Topic = topic.Topic
			for _, index := range topic.Partitions {
				one := kmsg.NewAlterReplicaLogDirsResponseTopicPartition()
				one.Partition, one.ErrorCode = index, int16(l.outcome(dir.Dir == own, topic.Topic, index))
				answer.Partitions = append(answer.Partitions, one)
			}
			l.response.Topics = append(l.response.Topics, answer)
		}
	}
}

// outcome returns the code of one partition, in Kafka's order.
func (l *logDirAlteration) outcome(here bool, topic string, index int32) protocol.Code {
	if l.refused != protocol.None {
		return l.refused
	}
	if !here {
		return protocol.LogDirNotFound
	}
	_, code := l.Replica(topic, index)
	if code == protocol.NotLeaderOrFollower {
		return protocol.ReplicaNotAvailable
	}
	return code
}

// Answer implements call.Task. The task expects no replies.
func (l *logDirAlteration) Answer(*call.Questions, any) {}

// Response implements call.Task.
func (l *logDirAlteration) Response() kmsg.Response { return l.response }

// Deadline implements call.Task. The response is complete when Start returns.
func (l *logDirAlteration) Deadline() time.Duration { return 0 }
