package api

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/request/api/internal/security"
	"github.com/chronik-go/chronik/protocol"
)

// limited returns an entry that sets or removes a limit of a user, nil for the default.
func limited(user *string, key string, value float64) kmsg.AlterClientQuotasRequestEntry {
	return kmsg.AlterClientQuotasRequestEntry{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: user}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: key, Value: value, Remove: value == 0}},
	}
}

func TestQuotasAreSetDescribedAndRemoved(t *testing.T) {
	versions(t, kmsg.AlterClientQuotas, func(t *testing.T, version int16) {
		c := newUpgraded(t)
		alter := func(entries ...kmsg.AlterClientQuotasRequestEntry) []kmsg.AlterClientQuotasResponseEntry {
			return ask[*kmsg.AlterClientQuotasResponse](c.host,
				&kmsg.AlterClientQuotasRequest{Version: version, Entries: entries}).Entries
		}
		got := alter(limited(new("ann"), "producer_byte_rate", 1024), limited(nil, "request_percentage", 0.5),
			limited(new("ann"), "consumer_byte_rate", 1024), limited(new("bob"), "x", 1))
		for i, want := range []protocol.Code{0, 0, protocol.InvalidRequest, protocol.InvalidRequest} {
			wantCode(t, *got[0].Entity[0].Name, got[i].ErrorCode, want)
		}
		describe := func(match kmsg.QuotasMatchType, name *string) []kmsg.DescribeClientQuotasResponseEntry {
			return ask[*kmsg.DescribeClientQuotasResponse](c.host, &kmsg.DescribeClientQuotasRequest{Version: version,
				Components: []kmsg.DescribeClientQuotasRequestComponent{{EntityType: "user", MatchType: match, Match: name}},
			}).Entries
		}
		found := describe(kmsg.QuotasMatchTypeExact, new("ann"))
		if len(found) != 1 || found[0].Values[0].Key != "producer_byte_rate" || found[0].Values[0].Value != 1024 {
			t.Errorf("got %+v", found)
		}
		if found = describe(kmsg.QuotasMatchTypeDefault, nil); len(found) != 1 || found[0].Entity[0].Name != nil {
			t.Errorf("got %+v", found)
		}
		alter(limited(new("ann"), "producer_byte_rate", 0))
		if found = describe(kmsg.QuotasMatchTypeAny, nil); len(found) != 1 {
			t.Errorf("got %+v", found)
		}
		wrong := ask[*kmsg.DescribeClientQuotasResponse](c.host, &kmsg.DescribeClientQuotasRequest{Version: version,
			Components: []kmsg.DescribeClientQuotasRequestComponent{{EntityType: "group"}}})
		wantCode(t, "unknown type", wrong.ErrorCode, protocol.UnsupportedVersion)
	})
}

// TestRefusedQuotasLeaveTheOthersAlone has entries that are refused beside one that can be made.
func TestRefusedQuotasLeaveTheOthersAlone(t *testing.T) {
	versions(t, kmsg.AlterClientQuotas, func(t *testing.T, version int16) {
		c := newUpgraded(t)
		ann := limited(new("ann"), "producer_byte_rate", 1024)
		mixed, unknown, long := ann, ann, limited(new(strings.Repeat("x", quotas.MaxName+1)), "producer_byte_rate", 1)
		mixed.Entity = append(slices.Clone(ann.Entity),
			kmsg.AlterClientQuotasRequestEntryEntity{Type: "ip", Name: new("x")})
		unknown.Entity = []kmsg.AlterClientQuotasRequestEntryEntity{{Type: strings.Repeat("x", 1<<15-1)}}
		got := ask[*kmsg.AlterClientQuotasResponse](c.host, &kmsg.AlterClientQuotasRequest{Version: version,
			Entries: []kmsg.AlterClientQuotasRequestEntry{mixed, unknown, long, ann}}).Entries
		for i, want := range []protocol.Code{protocol.InvalidRequest, protocol.InvalidRequest, protocol.InvalidRequest, 0} {
			wantCode(t, strconv.Itoa(i), got[i].ErrorCode, want)
		}
		if message := got[1].ErrorMessage; message == nil || len(*message) > 1<<15-1 {
			t.Error("clients cannot read the reason")
		}
	})
}

// TestAnEntityOfManyPartsIsRefusedAtOnce measures the answer to a client without permission.
func TestAnEntityOfManyPartsIsRefusedAtOnce(t *testing.T) {
	c := newUpgraded(t)
	c.env.Settings.Access.Enforced, c.client.Principal = true, "User:eve"
	wantLinear(t, func(parts int) {
		entry := limited(new("ann"), "producer_byte_rate", 1)
		for i := range parts {
			entry.Entity = append(entry.Entity, kmsg.AlterClientQuotasRequestEntryEntity{Type: strconv.Itoa(i)})
		}
		r := &kmsg.AlterClientQuotasRequest{Version: 1, Entries: []kmsg.AlterClientQuotasRequestEntry{entry}}
		got := security.AlterClientQuotas(c.env, c.client, &protocol.Request{Body: r}).Response().(*kmsg.AlterClientQuotasResponse).Entries
		wantCode(t, "eve", got[0].ErrorCode, protocol.ClusterAuthorizationFailed)
	})
}
