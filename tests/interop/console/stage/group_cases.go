package stage

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// GroupCase is a group that is stuck for some reasons, or healthy. It reads the topic of the same name, which
// has one partition and begins with 20 records. Its consumers have the client id Group + "-app".
type GroupCase struct {
	Group   string   `json:"group"`
	Reasons []string `json:"reasons"` // the kinds, in words
	Texts   []string `json:"texts"`   // what the command and the page must say

	start func(g groupRun) error
}

// Leaderless is the group whose partition has its only replica on node 3. It is stuck once that is killed.
const Leaderless = "leaderless"

// GroupCases are the groups of StartStuckGroups.
var GroupCases = []GroupCase{
	{"healthy", nil, nil, func(g groupRun) error { return g.feed(g.consume(g.classic())) }},
	{"healthy-848", nil, nil, func(g groupRun) error { return g.feed(g.consume(g.kip848())) }},
	{"healthy-share", nil, nil, func(g groupRun) error { return g.feed(g.consume(g.share())) }},
	{"healthy-self", nil, nil, func(g groupRun) error { return g.feed(g.consumeAndCommit()) }},
	{"latest", nil, []string{"Stable"}, func(g groupRun) error {
		return g.consume(g.classic(kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())))
	}},
	{"aborted", nil, []string{"(no records)"}, func(g groupRun) error {
		return errors.Join(g.transact(true), g.consume(g.classic(readCommitted)))
	}},
	{"abandoned", []string{"no members"}, []string{"has no members", "15 offsets behind"},
		func(g groupRun) error { return g.commit(5) }},
	{"flapping", []string{"rebalances"}, []string{"rebalances repeatedly", `client "flapping-app" on `, " left"},
		func(g groupRun) error { return g.flap(g.classic(kgo.DisableAutoCommit())) }},
	{"flapping-848", []string{"rebalances"}, []string{`because of client "flapping-848-app" on `, " left"},
		func(g groupRun) error { return g.flap(g.kip848(kgo.DisableAutoCommit())) }},
	{"silent", []string{"rebalances"}, []string{"after its session timeout", "Its heartbeats stop"},
		groupRun.joinAndFallSilent},
	{"blocked", []string{"slow rebalance"}, []string{"A rebalance waits for member blocked-app-"},
		groupRun.blockRebalance},
	{"uncommitted", []string{"not committing"}, []string{"fetches and does not commit", "fetches at offset 20"},
		func(g groupRun) error { return g.consume(g.classic(kgo.DisableAutoCommit())) }},
	{"uncommitted-848", []string{"not committing"}, []string{`(client "uncommitted-848-app" on `},
		func(g groupRun) error { return g.consume(g.kip848(kgo.DisableAutoCommit())) }},
	{"uncommitted-self", []string{"not committing"}, []string{`Client "uncommitted-self-app"`, "stayed at 5"},
		groupRun.commitOnce},
	{"unacknowledged", []string{"not committing"}, []string{"fetches and does not acknowledge"},
		groupRun.neverAcknowledge},
	{"paused", []string{"not fetching"}, []string{"has partitions and does not fetch them"}, groupRun.pause},
	{"held", []string{"open transaction"}, []string{"open transaction held-job", "stop at offset 20 of 23"},
		func(g groupRun) error { return errors.Join(g.transact(false), g.consume(g.classic(readCommitted))) }},
	{"pending", []string{"open transaction"}, []string{"pending-job (producer", "has sent offsets"},
		groupRun.sendOffsets},
	{"trimmed", []string{"offset out of range"}, []string{"5 is below the log start 10"}, groupRun.trim},
	{"ahead", []string{"offset out of range"}, []string{"900 is beyond the log end 20"},
		func(g groupRun) error { return g.commit(900) }},
	{"throttled", []string{"quota"}, []string{"consumer_byte_rate throttles member", "each node is 300"},
		groupRun.throttle},
	{"denied-topic", []string{"denied ACL"}, []string{"deny READ on topic denied-topic to User:bob, member"},
		func(g groupRun) error {
			return errors.Join(g.allow(kadm.OpRead, kadm.OpDescribe), g.consume(g.classic(asBob)))
		}},
	{"denied-group", []string{"denied ACL", "no members"}, []string{"READ on group denied-group to User:bob"},
		func(g groupRun) error {
			return errors.Join(g.commit(5), g.allow(kadm.OpDescribe, kadm.OpRead), g.consume(g.classic(asBob)))
		}},
	{Leaderless, []string{"no leader"}, []string{"leaderless-0: no leader"},
		func(g groupRun) error { return g.commit(20) }},
}

var readCommitted = kgo.FetchIsolationLevel(kgo.ReadCommitted())

// flap has a consumer join and leave again and again.
func (g groupRun) flap(options []kgo.Opt) error {
	if err := g.commit(5); err != nil {
		return err
	}
	return g.repeat(time.Second, func() {
		if client, err := g.connect(options...); err == nil {
			client.PollFetches(g.ctx)
			client.Close()
		}
	})
}

// joinAndFallSilent has a member join again and again, and send no heartbeat.
func (g groupRun) joinAndFallSilent() error {
	client, err := g.client()
	if err != nil {
		return err
	}
	return g.repeat(7*time.Second, func() {
		join := kmsg.NewPtrJoinGroupRequest()
		join.Group, join.ProtocolType, join.SessionTimeoutMillis = g.name, "consumer", 6000
		join.RebalanceTimeoutMillis, join.Protocols = 60_000, []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
		if first, err := join.RequestWith(g.ctx, client); err == nil {
			join.MemberID = first.MemberID
			_, _ = join.RequestWith(g.ctx, client) // The next round tries again.
		}
	})
}

// blockRebalance has one member stay in its handler while another joins.
func (g groupRun) blockRebalance() error {
	first, err := g.client(g.classic(kgo.BlockRebalanceOnPoll(), kgo.DisableAutoCommit(),
		kgo.Balancers(kgo.RangeBalancer()), kgo.RebalanceTimeout(time.Hour))...)
	if err != nil {
		return err
	}
	if err := errors.Join(first.PollFetches(g.ctx).Err(), g.ctx.Err()); err != nil {
		return err
	}
	context.AfterFunc(g.ctx, first.AllowRebalance)
	return g.consume(g.classic(kgo.ClientID("newcomer"), kgo.DisableAutoCommit(),
		kgo.Balancers(kgo.RangeBalancer())))
}

// consumeAndCommit runs a consumer that assigns the partition itself.
func (g groupRun) consumeAndCommit() error {
	client, err := g.client(kgo.ConsumeTopics(g.name))
	if err != nil {
		return err
	}
	return g.repeat(time.Second, func() {
		offsets := kadm.OffsetsFromFetches(client.PollFetches(g.ctx))
		_ = kadm.NewClient(client).CommitAllOffsets(g.ctx, g.name, offsets) // The next round commits again.
	})
}

// commitOnce runs a consumer that assigns the partition itself, and commits only at its start.
func (g groupRun) commitOnce() error {
	client, err := g.client()
	if err != nil {
		return err
	}
	g.admin = kadm.NewClient(client)
	return errors.Join(g.commit(5), g.consume([]kgo.Opt{kgo.ConsumeTopics(g.name)}))
}

// neverAcknowledge runs a share consumer by hand, since that of franz-go acknowledges at each poll.
func (g groupRun) neverAcknowledge() error {
	client, err := g.client()
	if err != nil {
		return err
	}
	topics, err := g.admin.ListTopics(g.ctx, g.name)
	if err != nil {
		return err
	}
	const member = "AAAAAAAAAAAAAAAAAAAAAQ"
	heartbeat, fetch := kmsg.NewPtrShareGroupHeartbeatRequest(), kmsg.NewPtrShareFetchRequest()
	heartbeat.GroupID, heartbeat.MemberID, heartbeat.SubscribedTopicNames = g.name, member, []string{g.name}
	fetch.GroupID, fetch.MemberID, fetch.MaxRecords, fetch.MaxBytes = &g.name, new(member), 500, 1<<20
	fetch.Topics = []kmsg.ShareFetchRequestTopic{
		{TopicID: topics[g.name].ID, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}},
	}
	return g.feed(g.repeat(time.Second, func() {
		if response, err := heartbeat.RequestWith(g.ctx, client); err == nil && response.ErrorCode == 0 {
			heartbeat.MemberEpoch = response.MemberEpoch
		}
		response, err := fetch.RequestWith(g.ctx, client.Broker(int(g.leader)))
		if fetch.ShareSessionEpoch++; err != nil || response.ErrorCode != 0 {
			fetch.ShareSessionEpoch = 0
		}
	}))
}

func (g groupRun) pause() error {
	client, err := g.client(g.classic()...)
	if err == nil {
		client.PauseFetchTopics(g.name)
	}
	return err
}

// transact writes three records in a transaction, and aborts it or leaves it open.
func (g groupRun) transact(abort bool) error {
	client, err := g.client(kgo.TransactionalID(g.name+"-job"), kgo.TransactionTimeout(15*time.Minute))
	if err != nil {
		return err
	}
	if err := errors.Join(client.BeginTransaction(), g.write(client, 3)); err != nil || !abort {
		return err
	}
	return client.EndTransaction(g.ctx, kgo.TryAbort)
}

// sendOffsets leaves an offset pending in a transaction, and starts a consumer that waits for it.
func (g groupRun) sendOffsets() error {
	id := g.name + "-job"
	client, err := g.client(kgo.TransactionalID(id), kgo.TransactionTimeout(15*time.Minute))
	if err != nil {
		return err
	}
	producer, epoch, err := client.ProducerID(g.ctx)
	if err != nil {
		return err
	}
	add, commit := kmsg.NewPtrAddOffsetsToTxnRequest(), kmsg.NewPtrTxnOffsetCommitRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch, add.Group = id, producer, epoch, g.name
	commit.TransactionalID, commit.ProducerID, commit.ProducerEpoch, commit.Group = id, producer, epoch, g.name
	topics, err := g.admin.ListTopics(g.ctx, g.name)
	commit.Topics = []kmsg.TxnOffsetCommitRequestTopic{{
		Topic: g.name, TopicID: topics[g.name].ID,
		Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 7}},
	}}
	_, addErr := add.RequestWith(g.ctx, client)
	response, commitErr := commit.RequestWith(g.ctx, client)
	if err := errors.Join(err, addErr, commitErr); err != nil {
		return err
	}
	return errors.Join(kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode), g.consume(g.classic()))
}

// trim deletes the records at the committed offset, and starts a consumer that does not reset it.
func (g groupRun) trim() error {
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{
		{Topic: g.name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 10}}},
	}
	response, err := request.RequestWith(g.ctx, g.tool.Broker(int(g.leader)))
	if err != nil {
		return err
	}
	return errors.Join(kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode), g.commit(5),
		g.consume(g.classic(kgo.ConsumeResetOffset(kgo.NoResetOffset()))))
}

func (g groupRun) throttle() error {
	_, err := g.admin.AlterClientQuotas(g.ctx, []kadm.AlterClientQuotaEntry{{
		Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new(g.name + "-app")}},
		Ops:    []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: 300}},
	}})
	return g.feed(errors.Join(err, g.consume(g.classic())))
}

// allow gives bob one operation on the group and one on the topic.
func (g groupRun) allow(onGroup, onTopic kadm.ACLOperation) error {
	bob := func() *kadm.ACLBuilder {
		return kadm.NewACLs().ResourcePatternType(kadm.ACLPatternLiteral).Allow("User:bob")
	}
	_, groupErr := g.admin.CreateACLs(g.ctx, bob().Groups(g.name).Operations(onGroup))
	_, topicErr := g.admin.CreateACLs(g.ctx, bob().Topics(g.name).Operations(onTopic))
	return errors.Join(groupErr, topicErr)
}
