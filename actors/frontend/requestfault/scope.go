package requestfault

import (
	"cmp"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// scope says what a part of a request or response is about. A part inherits the scope of the part around it.
type scope struct {
	group, topic string
	partition    int32 // noPartition above the partitions
	// The other fields only tell the entries of a list apart.
	topicID  [16]byte // of a topic whose name is unknown
	other    string
	producer int64
}

const noPartition = -1

// groupCoordinator is the type of a FindCoordinator request whose keys are groups.
const groupCoordinator = 0

// root returns the scope of the whole request.
func (h *Hit) root() scope {
	body := structOf(h.request.Body)
	at := scope{group: cmp.Or(textOf(body, "Group"), textOf(body, "GroupID")), partition: noPartition}
	if h.findsGroups() {
		at.group = textOf(body, "CoordinatorKey")
	}
	return at
}

func (h *Hit) findsGroups() bool {
	find, is := h.request.Body.(*kmsg.FindCoordinatorRequest)
	return is && find.CoordinatorType == groupCoordinator
}

// enter returns the scope of an entry of a response, which is part of the scope at.
func (h *Hit) enter(at scope, entry reflect.Value) scope {
	at.group = cmp.Or(textOf(entry, "Group"), textOf(entry, "GroupID"), at.group)
	at.other = cmp.Or(textOf(entry, "Key"), textOf(entry, "TransactionalID"), textOf(entry, "ResourceName"))
	if h.findsGroups() {
		at.group = at.other
	}
	var id [16]byte
	if field := entry.FieldByName("TopicID"); field.IsValid() {
		id = field.Interface().([16]byte)
	}
	if at.topic = cmp.Or(h.topicName(textOf(entry, "Topic"), id), at.topic); at.topic == "" {
		at.topicID = cmp.Or(id, at.topicID)
	}
	if field := entry.FieldByName("Partition"); field.IsValid() {
		at.partition = int32(field.Int())
	}
	if field := entry.FieldByName("ProducerID"); field.IsValid() {
		at.producer = field.Int()
	}
	if field := entry.FieldByName("ResourceType"); field.IsValid() {
		switch field.Interface() {
		case kmsg.ConfigResourceTypeTopic:
			at.topic = at.other
		case kmsg.ConfigResourceTypeGroupConfig:
			at.group = at.other
		}
	}
	return at
}

// topicName returns the name of a topic that is given by name or by id, or "" if the id is unknown.
func (h *Hit) topicName(name string, id [16]byte) string {
	if topic := h.request.Image.TopicByID(id); name == "" && topic != nil {
		return topic.Name
	}
	return name
}

// selects reports whether all of a scope passes the filters of the fault.
func (h *Hit) selects(at scope) bool {
	return (h.Group == "" || h.Group == at.group) && (h.Topic == "" || h.Topic == at.topic) &&
		(h.Partition == nil || *h.Partition == at.partition)
}

// selectsBelow reports whether the filters select an entry at any depth of a request's struct. answer is the
// type that answers the struct.
func (h *Hit) selectsBelow(asked reflect.Value, answer reflect.Type, at scope) bool {
	for _, l := range listsOf(asked.Type(), answer) {
		for entry := range l.entries(asked) {
			inner := h.enter(at, l.blank(entry))
			if h.selects(inner) || h.selectsBelow(entry, l.field.Type.Elem(), inner) {
				return true
			}
		}
	}
	return false
}
