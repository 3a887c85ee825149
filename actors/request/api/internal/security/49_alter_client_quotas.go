package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// AlterClientQuotas, versions 0-1 (KIP-546)
//
//	1    flexible
//
// Entities are independent: one may fail while others are changed. The quotas of one entity are changed
// atomically.
func AlterClientQuotas(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.AlterClientQuotasRequest)
	task := common.NewChangeTask(env, env.Settings.RequestTimeout)
	refused := checkClusterChange(env, client, acl.AlterConfigs, len(body.Entries))
	seen := make(map[quotas.Entity]bool)
	for i := range body.Entries {
		if refused != nil {
			task.Items = append(task.Items, common.Change{Err: refused, Done: true})
			continue
		}
		alter := newQuotas(&body.Entries[i])
		alter.ValidateOnly = body.ValidateOnly
		entity, err := quotas.EntityOf(alter.Parts...)
		if err == nil && seen[entity] {
			err = protocol.Errorf(protocol.InvalidRequest, "Ignoring duplicate entity %s",
				common.Truncate(entity.String()))
		}
		seen[entity] = seen[entity] || err == nil
		task.Items = append(task.Items, common.Change{Request: alter, Err: err, Done: err != nil})
	}
	task.Respond = func(items []common.Change) kmsg.Response { return quotaResponse(body.Entries, items) }
	return task
}

// partsOf returns the components of an entry's quota entity. Of two components of the same type, the last one
// counts.
func partsOf(entry *kmsg.AlterClientQuotasRequestEntry) (parts []kmsg.AlterClientQuotasRequestEntryEntity) {
	last := make(map[string]int, len(entry.Entity))
	for i, part := range entry.Entity {
		last[part.Type] = i
	}
	for i, part := range entry.Entity {
		if last[part.Type] == i {
			parts = append(parts, part)
		}
	}
	return parts
}

func newQuotas(entry *kmsg.AlterClientQuotasRequestEntry) controller.AlterQuota {
	var alter controller.AlterQuota
	for _, part := range partsOf(entry) {
		alter.Parts = append(alter.Parts, quotas.Part{Type: part.Type, Name: part.Name})
	}
	for _, op := range entry.Ops {
		alter.Limits = append(alter.Limits, controller.Limit{Key: op.Key, Value: op.Value, Remove: op.Remove})
	}
	return alter
}

// quotaResponse builds the response from one item for each entry.
func quotaResponse(entries []kmsg.AlterClientQuotasRequestEntry, items []common.Change) kmsg.Response {
	response := kmsg.NewPtrAlterClientQuotasResponse()
	for i := range items {
		one := kmsg.NewAlterClientQuotasResponseEntry()
		one.ErrorCode, one.ErrorMessage = items[i].ErrorFields()
		for _, part := range partsOf(&entries[i]) {
			answer := kmsg.NewAlterClientQuotasResponseEntryEntity()
			answer.Type, answer.Name = part.Type, part.Name
			one.Entity = append(one.Entity, answer)
		}
		response.Entries = append(response.Entries, one)
	}
	return response
}
