package common

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// MaxChanges limits the metadata changes in one request, as Kafka's controller limits the records that one
// request may write.
const MaxChanges = controller.MaxPartitions

// ErrTooManyChanges is the error of every item of a request beyond maxChanges.
var ErrTooManyChanges = &protocol.Error{
	Code:    protocol.PolicyViolation,
	Message: "Unable to perform excessively large batch operation.",
}

var errStalled = &protocol.Error{Code: protocol.NotController, Message: "This broker is stalled."}

// Change is one item of a request that changes metadata. Items are independent: one may fail while others
// succeed.
type Change struct {
	Name    string // of the resource, such as a topic or a user
	Request any    // a request of package controller; nil if Err is set from the start
	Err     error
	Event   image.Event
	Done    bool
}

// RejectedChange returns a change that has already failed and is not submitted to the controller.
func RejectedChange(name string, code protocol.Code, message string) Change {
	return Change{Name: name, Err: &protocol.Error{Code: code, Message: message}, Done: true}
}

// ChangeTask is the task of a request that changes metadata. It submits all items at once. Then it waits
// until the other nodes have the changes and new partitions have leaders, so that a client can use any node.
//
//	submitting    the actor "metadata" has not replied for all items
//	awaiting      all replies are in; other nodes lack the changes, or new partitions lack leaders
//	done
type ChangeTask struct {
	Env     *request.Env
	Timeout time.Duration
	Items   []Change
	// Respond builds the response from the items. A task that embeds ChangeTask has its own Response instead.
	Respond func(items []Change) kmsg.Response
	byToken map[uint64]int // index into items
	changed bool           // An item has succeeded since Start, and the wait for its effects has not begun.
}

// NewChangeTask returns a task that ends after timeout at the latest. The caller sets Items and Respond.
func NewChangeTask(env *request.Env, timeout time.Duration) *ChangeTask {
	return &ChangeTask{Env: env, Timeout: timeout}
}

// Start implements call.Task.
func (c *ChangeTask) Start(q *call.Questions) {
	c.byToken = make(map[uint64]int, len(c.Items))
	for i := range c.Items {
		item := &c.Items[i]
		if item.Done {
			continue
		}
		if c.Env.IsStalled() {
			item.Err, item.Done = errStalled, true
			continue
		}
		token := q.Ask(c.Env.Metadata, func(replyTo kit.Address, token uint64) kit.Request {
			return metadata.Submit{Request: item.Request, Timeout: c.Timeout, ReplyTo: replyTo, Token: token}
		})
		c.byToken[token] = i
	}
}

// Answer implements call.Task.
func (c *ChangeTask) Answer(q *call.Questions, reply any) {
	if submitted, is := reply.(metadata.Submitted); is {
		item := &c.Items[c.byToken[submitted.Token]]
		item.Event, item.Err, item.Done = submitted.Event, submitted.Err, true
		c.changed = c.changed || submitted.Err == nil && !onlyValidates(item.Request)
	}
	if q.Open() == 0 && c.changed {
		c.changed = false
		q.Ask(c.Env.Metadata, func(replyTo kit.Address, token uint64) kit.Request {
			return metadata.AwaitPeers{ReplyTo: replyTo, Token: token}
		})
		c.awaitLeaders(q)
	}
}

// onlyValidates reports whether a request to the controller is a dry run.
func onlyValidates(change any) bool {
	switch r := change.(type) {
	case controller.CreateTopic:
		return r.ValidateOnly
	case controller.CreatePartitions:
		return r.ValidateOnly
	case controller.AlterConfig:
		return r.ValidateOnly
	case controller.AlterQuota:
		return r.ValidateOnly
	case controller.UpdateFeatures:
		return r.ValidateOnly
	}
	return false
}

// awaitLeaders asks the replica manager to reply when all new partitions have leaders.
func (c *ChangeTask) awaitLeaders(q *call.Questions) {
	var created []image.TopicID
	var last wal.GroupID
	for i := range c.Items {
		if topic := topicWithNewPartitions(&c.Items[i]); topic != nil {
			created = append(created, topic.ID)
			last = max(last, topic.Partitions[len(topic.Partitions)-1].Group)
		}
	}
	if len(created) == 0 {
		return
	}
	q.Ask(c.Env.Partitions, func(replyTo kit.Address, token uint64) kit.Request {
		return replicamanager.AwaitLeaders{Topics: created, Last: last, ReplyTo: replyTo, Token: token}
	})
}

// topicWithNewPartitions returns the topic in which item created partitions, or nil if it created none.
func topicWithNewPartitions(item *Change) *image.Topic {
	switch r := item.Request.(type) {
	case controller.CreateTopic:
		if created, is := item.Event.(image.TopicCreated); is && !r.ValidateOnly {
			return created.Topic
		}
	case controller.CreatePartitions:
		if created, is := item.Event.(image.PartitionsCreated); is && !r.ValidateOnly {
			return created.Topic
		}
	}
	return nil
}

// Response implements call.Task.
func (c *ChangeTask) Response() kmsg.Response { return c.Respond(c.Items) }

// Deadline implements call.Task.
func (c *ChangeTask) Deadline() time.Duration { return c.Timeout }

// Outcome returns the error of an item. A topic that was created counts as success even if its partitions
// have no leaders in time; an item without a reply from the controller has timed out.
func (item *Change) Outcome() error {
	if !item.Done {
		return ErrTimedOut
	}
	return item.Err
}

// ErrorFields returns the Outcome of an item as the error code and the error message of a response.
func (item *Change) ErrorFields() (code int16, message *string) {
	if err := item.Outcome(); err != nil {
		return int16(protocol.CodeOf(err)), protocol.MessageOf(err)
	}
	return 0, nil
}
