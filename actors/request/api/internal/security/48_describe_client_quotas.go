package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeClientQuotas, versions 0-1 (KIP-546)
//
//	1    flexible
//
// The response lists the configured quotas, not the effective quotas of a client. Package quotas explains
// which quota applies.
func DescribeClientQuotas(env *request.Env, _ request.Client, r *protocol.Request) kmsg.Response {
	body := r.Body.(*kmsg.DescribeClientQuotasRequest)
	response := kmsg.NewPtrDescribeClientQuotasResponse()
	components := make([]quotas.Component, len(body.Components))
	for i, c := range body.Components {
		components[i] = quotas.Component{Type: c.EntityType, Match: quotas.Match(c.MatchType), Name: c.Match}
	}
	filter, err := quotas.NewFilter(body.Strict, components...)
	if err != nil {
		response.ErrorCode, response.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		return response
	}
	response.Entries = []kmsg.DescribeClientQuotasResponseEntry{}
	for entity, values := range env.Image().Quotas().All() {
		if !filter.Passes(entity) {
			continue
		}
		one := kmsg.NewDescribeClientQuotasResponseEntry()
		for _, part := range entity.Parts() {
			answer := kmsg.NewDescribeClientQuotasResponseEntryEntity()
			answer.Type, answer.Name = part.Type, part.Name
			one.Entity = append(one.Entity, answer)
		}
		for key, value := range values.All() {
			answer := kmsg.NewDescribeClientQuotasResponseEntryValue()
			answer.Key, answer.Value = key.String(), value
			one.Values = append(one.Values, answer)
		}
		response.Entries = append(response.Entries, one)
	}
	return response
}
