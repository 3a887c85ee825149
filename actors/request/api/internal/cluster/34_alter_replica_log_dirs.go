package cluster

import (
	"cmp"
	"path"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AlterReplicaLogDirs, versions 1-2 (KIP-113)
//
//	2    flexible
//
// The response comes when the request is stored; DescribeLogDirs shows the progress. The directory of a
// replica that does not exist yet is remembered, although the response has an error.
// kafka-reassign-partitions relies on that.
func AlterReplicaLogDirs(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	return &logDirAlteration{
		ClusterView: common.NewClusterView(env), request: r.Body.(*kmsg.AlterReplicaLogDirsRequest),
		refused: env.Refusal(client, acl.Alter, acl.Cluster),
	}
}

// logDirAlteration is the task of an AlterReplicaLogDirs request.
type logDirAlteration struct {
	common.ClusterView
	request *kmsg.AlterReplicaLogDirsRequest
	refused protocol.Code
	wanted  []replicamanager.LogDir
	codes   []protocol.Code // of wanted; nil while they are unknown
}

// Start implements call.Task. It blocks on the file system of the data directory.
func (l *logDirAlteration) Start(q *call.Questions) {
	l.wanted = wantedLogDirs(l.request)
	if moves := l.Env.Moves; l.refused == protocol.None && moves != nil && len(l.wanted) > 0 {
		q.Ask(l.Env.Partitions, func(replyTo kit.Address, token uint64) kit.Request {
			return replicamanager.AlterLogDirs{Replicas: l.wanted, ReplyTo: replyTo, Token: token}
		})
		return
	}
	own, _, _ := l.Env.Disk.Describe() // the path is known, whatever the file system says
	for _, wanted := range l.wanted {
		l.codes = append(l.codes, l.outcome(wanted.Disk == own, wanted.Topic, wanted.Partition))
	}
}

// wantedLogDirs returns each partition once, ordered by topic and index. As in Kafka, the last directory that
// names a partition counts.
func wantedLogDirs(r *kmsg.AlterReplicaLogDirsRequest) (wanted []replicamanager.LogDir) {
	for _, dir := range slices.Backward(r.Dirs) {
		disk := path.Clean(dir.Dir)
		for _, topic := range dir.Topics {
			for _, index := range topic.Partitions {
				wanted = append(wanted, replicamanager.LogDir{Topic: topic.Topic, Partition: index, Disk: disk})
			}
		}
	}
	compare := func(a, b replicamanager.LogDir) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	}
	slices.SortStableFunc(wanted, compare)
	return slices.CompactFunc(wanted, func(a, b replicamanager.LogDir) bool { return compare(a, b) == 0 })
}

// outcome returns the code of one partition if the replica manager is not asked.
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

// Answer implements call.Task.
func (l *logDirAlteration) Answer(_ *call.Questions, reply any) {
	l.codes = reply.(replicamanager.LogDirsAltered).Codes
}

// Response implements call.Task.
func (l *logDirAlteration) Response() kmsg.Response {
	response := kmsg.NewPtrAlterReplicaLogDirsResponse()
	for i, wanted := range l.wanted {
		if i == 0 || wanted.Topic != l.wanted[i-1].Topic {
			topic := kmsg.NewAlterReplicaLogDirsResponseTopic()
			topic.Topic = wanted.Topic
			response.Topics = append(response.Topics, topic)
		}
		answer := kmsg.NewAlterReplicaLogDirsResponseTopicPartition()
		if answer.Partition, answer.ErrorCode = wanted.Partition, int16(protocol.RequestTimedOut); l.codes != nil {
			answer.ErrorCode = int16(l.codes[i])
		}
		last := &response.Topics[len(response.Topics)-1]
		last.Partitions = append(last.Partitions, answer)
	}
	return response
}

// Deadline implements call.Task.
func (l *logDirAlteration) Deadline() time.Duration { return l.Env.Settings.RequestTimeout }
