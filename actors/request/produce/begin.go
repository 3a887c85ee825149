package produce

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// firstTopicIDs is the first Produce version that names topics by id.
const firstTopicIDs = 13

// acksAll asks for the record to be on every in-sync replica.
const acksAll = -1

// adminClient is the client id under which Kafka's own tools may write to internal topics.
const adminClient = "__admin_client"

// Begin validates a Produce request. It runs in the actor of the connection, so it neither waits nor touches
// a file. The connection must send the returned proposals in order, so that its appends do not overtake each
// other. If Gather.Unverified is true, the connection first waits for Verified from the write actor.
func Begin(env *request.Env, client request.Client, r *protocol.Request) (*Gather, []Proposal) {
	body := r.Body.(*kmsg.ProduceRequest)
	b := planner{
		env: env, client: client, request: body,
		now: env.Now().UnixMilli(), refusal: checkRequest(env, body),
	}
	transaction, err := transactionOf(env, body)
	if b.refusal == nil {
		b.refusal = err
	}
	if b.refusal == nil && transaction != nil {
		b.refusal = authorizeWrite(env, client, acl.TransactionalID(transaction.id))
	}
	b.gather = &Gather{
		transaction:  transaction,
		requestBytes: r.Size,
		buffer:       r.Buffer,
		response:     kmsg.NewPtrProduceResponse(),
		hints:        hints{version: body.Version, listener: client.Listener, env: env},
	}
	b.gather.response.Version = body.Version
	b.begin()
	return b.gather, b.proposals
}

// Timeout returns how long a Produce request may wait: its own timeout if acks is -1 and the timeout is
// positive, and usual otherwise. As in Kafka, the timeout concerns replication and does not apply to other
// values of acks. Some clients send 0 and still expect their records to be written.
func Timeout(r *protocol.Request, usual time.Duration) time.Duration {
	body := r.Body.(*kmsg.ProduceRequest)
	if body.Acks != acksAll || body.TimeoutMillis <= 0 {
		return usual
	}
	return time.Duration(body.TimeoutMillis) * time.Millisecond
}

// checkRequest returns the error that fails every partition of the request, or nil.
func checkRequest(env *request.Env, r *kmsg.ProduceRequest) error {
	switch {
	case r.Acks < -1 || r.Acks > 1:
		return protocol.Errorf(protocol.InvalidRequiredAcks, "acks must be -1, 0 or 1, not %d", r.Acks)
	case env.Disk.Low():
		return protocol.Errorf(protocol.KafkaStorageError, "the broker's disk is low on space or inodes")
	}
	return nil
}

// authorizeWrite returns the authorization error if the client may not write to a resource, and nil
// otherwise.
func authorizeWrite(env *request.Env, client request.Client, to acl.Resource) error {
	if code := env.Refusal(client, acl.Write, to); code != protocol.None {
		return protocol.Errorf(code, "")
	}
	return nil
}

// planner holds the state of Begin while it turns the partitions of one request into proposals.
type planner struct {
	env       *request.Env
	client    request.Client
	request   *kmsg.ProduceRequest
	now       int64 // milliseconds since the epoch
	refusal   error
	gather    *Gather
	proposals []Proposal
}

// begin walks all partitions. The response is built in place, so the results of a request with many
// partitions need no search.
func (b *planner) begin() {
	topics := b.request.Topics
	total := 0
	for i := range topics {
		total += len(topics[i].Partitions)
	}
	answers := make([]kmsg.ProduceResponseTopic, 0, len(topics))
	b.gather.expected = make([]pendingAppend, 0, total)
	b.proposals = make([]Proposal, 0, total)
	for i := range topics {
		if len(topics[i].Partitions) == 0 {
			continue // Kafka omits a topic without partitions from the response.
		}
		answers = append(answers, kmsg.ProduceResponseTopic{})
		answer := &answers[len(answers)-1]
		answer.Topic, answer.TopicID = topics[i].Topic, topics[i].TopicID
		answer.Partitions = make([]kmsg.ProduceResponseTopicPartition, len(topics[i].Partitions))
		b.topic(&topics[i], answer)
	}
	b.gather.response.Topics = answers
}

func (b *planner) topic(t *kmsg.ProduceRequestTopic, answer *kmsg.ProduceResponseTopic) {
	described := b.describe(t)
	found, err := b.find(t, described)
	for i := range t.Partitions {
		p := &t.Partitions[i]
		one := &answer.Partitions[i]
		*one = newPartitionResponse(p.Partition)
		if err != nil {
			b.gather.refuse(partitionRef{}, one, err)
			continue
		}
		replica := found.Replica(p.Partition)
		if replica == nil {
			ref, err := b.missingReplica(described, p.Partition)
			b.gather.refuse(ref, one, err)
			continue
		}
		if err := b.ready(replica); err != nil {
			b.gather.refuse(refOf(replica), one, err)
			continue
		}
		stored := b.propose(replica, p.Records, one)
		b.countStored(described, p.Partition, len(p.Records), stored)
	}
}

// describe returns the topic as the metadata has it, or nil. The metadata decides whether a topic exists,
// because the replicas of a deleted topic are still open for a moment after the deletion is acknowledged.
func (b *planner) describe(t *kmsg.ProduceRequestTopic) *image.Topic {
	if b.request.Version >= firstTopicIDs {
		return b.env.Image().TopicByID(t.TopicID)
	}
	return b.env.Image().Topic(t.Topic)
}

// find authorizes the client and returns the local replicas of a topic, or nil if this node has none open.
func (b *planner) find(t *kmsg.ProduceRequestTopic, described *image.Topic) (*partition.Topic, error) {
	var found *partition.Topic
	name := t.Topic
	if b.refusal != nil {
		return nil, b.refusal
	}
	if described != nil {
		found, name = b.env.Replicas.TopicByID(described.ID), described.Name
	}
	if name != "" {
		if err := authorizeWrite(b.env, b.client, acl.Topic(name)); err != nil {
			return nil, err
		}
	}
	if image.IsInternal(name) && b.client.ID != adminClient {
		return nil, protocol.Errorf(protocol.InvalidTopicException, "cannot append to internal topic %s", name)
	}
	if described == nil {
		return found, nil
	}
	if err := controller.CheckWritable(b.env.GuardOf(b.env.Image(), described)); err != nil {
		return nil, err
	}
	return found, b.admitToTenant(described, t)
}

// admitToTenant charges the records for a topic to its tenant, and returns a retriable error if they have to
// wait. Refused records count too, so that a tenant without storage cannot flood the node.
func (b *planner) admitToTenant(described *image.Topic, t *kmsg.ProduceRequestTopic) error {
	if b.client.Tenants.IsNeeded() {
		bytes := 0
		for i := range t.Partitions {
			bytes += len(t.Partitions[i].Records)
		}
		if !b.client.Tenants.Produce(described.Name, bytes) {
			return protocol.Errorf(protocol.RequestTimedOut, "the topic's tenant has exceeded its produce rate")
		}
	}
	return b.env.CheckStorage(described)
}

// countStored adds a batch to the storage of its tenant. If the broker has made it larger by recompressing
// it, that counts towards the tenant's throughput too.
func (b *planner) countStored(topic *image.Topic, partition int32, received, stored int) {
	if p, exists := topic.Partition(partition); exists && b.client.Tenants.IsNeeded() {
		b.env.Tenants.Stored(topic.Name, stored*len(p.Replicas))
		if stored > received {
			b.client.Tenants.Produce(topic.Name, stored-received)
		}
	}
}

// ready returns an error if the replica cannot accept an append: this node is not its leader, its disk is
// full, or acks is -1 and the ISR is smaller than min.insync.replicas.
func (b *planner) ready(replica *partition.Replica) error {
	if replica.LacksDisk() {
		return protocol.Errorf(protocol.KafkaStorageError, "the disk of the only replica is offline")
	}
	if !replica.Leadership().Ready || b.env.Redirects(replica) {
		return protocol.Errorf(protocol.NotLeaderOrFollower, "")
	}
	if replica.LacksSpace() {
		return protocol.Errorf(protocol.KafkaStorageError, "the partition's disk is low on space or inodes")
	}
	want, have := replica.MinInSync(), replica.InSync()
	if b.request.Acks == acksAll && have < want {
		return protocol.Errorf(protocol.NotEnoughReplicas,
			"%d replicas are in sync, %d have to be", have, want)
	}
	return nil
}

// missingReplica returns the error for a partition without a local replica, and identifies the partition if
// it exists.
func (b *planner) missingReplica(topic *image.Topic, index int32) (partitionRef, error) {
	if topic == nil && b.request.Version >= firstTopicIDs {
		return partitionRef{}, protocol.Errorf(protocol.UnknownTopicID, "")
	}
	p, exists := topic.Partition(index)
	if !exists {
		return partitionRef{}, protocol.Errorf(protocol.UnknownTopicOrPartition, "")
	}
	return partitionRef{group: p.Group}, protocol.Errorf(protocol.NotLeaderOrFollower, "")
}

// propose checks the records against the rules of the topic and adds them to the proposals. It
// returns the size of the batch that is to be stored, or 0.
func (b *planner) propose(replica *partition.Replica, records []byte,
	answer *kmsg.ProduceResponseTopicPartition,
) (bytes int) {
	liveness.Advance()
	if err := b.authorizeTargetOffset(records); err != nil {
		b.gather.refuse(refOf(replica), answer, err)
		return 0
	}
	checked, schemaRules, err := b.checkAll(replica, records)
	if err != nil {
		b.gather.refuse(refOf(replica), answer, err)
		return 0
	}
	one := Proposal{Replica: replica, Append: checked, Token: uint64(len(b.proposals))}
	if checked.Batch.IsTransactional() {
		if err := b.gather.transaction.verify(&one, b.now); err != nil {
			b.gather.refuse(refOf(replica), answer, err)
			return 0
		}
	}
	if schemaRules != nil {
		b.gather.unvalidated = append(b.gather.unvalidated, unvalidated{one.Token, *schemaRules, checked.Batch})
	}
	b.proposals = append(b.proposals, one)
	b.gather.expected = append(b.gather.expected, pendingAppend{
		partitionRef: refOf(replica), answer: answer, minISR: b.minISR(replica),
	})
	b.gather.open++
	return len(checked.Batch)
}

// authorizeTargetOffset rejects a batch with a target offset (see batch.Batch.Place) unless the client has
// CLUSTER_ACTION on the cluster. Such a batch can skip offsets and carry timestamps that the topic would
// otherwise reject.
func (b *planner) authorizeTargetOffset(records []byte) error {
	if !batch.HasPlace(records) {
		return nil
	}
	if code := b.env.Refusal(b.client, acl.ClusterAction, acl.Cluster); code != protocol.None {
		return protocol.Errorf(code, "copying records with their offsets takes ClusterAction on the cluster")
	}
	return nil
}

// minISR returns how many replicas must have an append before it is acknowledged, or 0 if the quorum that
// commits it is enough.
func (b *planner) minISR(replica *partition.Replica) int {
	least := replica.MinInSync()
	if b.request.Acks != acksAll || least <= replica.Majority() {
		return 0
	}
	return least
}
