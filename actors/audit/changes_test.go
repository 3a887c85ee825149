package audit

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

const hidden = "very-secret"

func TestChangesAreWhatTheAnswerSays(t *testing.T) {
	name := "orders"
	exists := int16(protocol.TopicAlreadyExists)
	for _, test := range []struct {
		request  kmsg.Request
		response kmsg.Response
		want     string
	}{
		{&kmsg.CreateTopicsRequest{}, &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{
			{Topic: "a"}, {Topic: "b", ErrorCode: exists}, {Topic: "c"},
			{Topic: "d", ErrorCode: int16(protocol.TopicAuthorizationFailed)}, // an event of its own
		}}, "NONE [TOPIC:a TOPIC:c]; TOPIC_ALREADY_EXISTS [TOPIC:b]; "},
		{&kmsg.CreateTopicsRequest{ValidateOnly: true}, &kmsg.CreateTopicsResponse{
			Topics: []kmsg.CreateTopicsResponseTopic{{Topic: "a"}},
		}, ""},
		{&kmsg.DeleteTopicsRequest{}, &kmsg.DeleteTopicsResponse{
			Topics: []kmsg.DeleteTopicsResponseTopic{{Topic: &name}, {TopicID: [16]byte{1}}},
		}, "NONE [TOPIC:orders TOPIC:AQAAAAAAAAAAAAAAAAAAAA]; "},
		{&kmsg.AlterUserSCRAMCredentialsRequest{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			{Name: "ann", SaltedPassword: []byte(hidden), Salt: []byte(hidden)},
		}}, &kmsg.AlterUserSCRAMCredentialsResponse{
			Results: []kmsg.AlterUserSCRAMCredentialsResponseResult{{User: "ann"}},
		}, "NONE [USER:ann]; "},
		{&kmsg.RenewDelegationTokenRequest{HMAC: []byte(hidden)}, &kmsg.RenewDelegationTokenResponse{},
			"NONE [DELEGATION_TOKEN:]; "},
		{&kmsg.CreateDelegationTokenRequest{}, &kmsg.CreateDelegationTokenResponse{
			TokenID: "id-7", PrincipalType: "User", PrincipalName: "ann", HMAC: []byte(hidden),
		}, "NONE [DELEGATION_TOKEN:id-7 of User:ann]; "},
		{&kmsg.IncrementalAlterConfigsRequest{}, &kmsg.IncrementalAlterConfigsResponse{
			Resources: []kmsg.IncrementalAlterConfigsResponseResource{
				{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders"},
				{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "3"},
			},
		}, "NONE [TOPIC:orders BROKER:3]; "},
		{&kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: "orders", Principal: "User:ann",
			ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationRead,
			PermissionType: kmsg.ACLPermissionTypeAllow,
		}}}, &kmsg.CreateACLsResponse{Results: []kmsg.CreateACLsResponseResult{{}}},
			"NONE [ACL:ALLOW User:ann READ on LITERAL TOPIC:orders]; "},
		{&kmsg.AlterClientQuotasRequest{}, &kmsg.AlterClientQuotasResponse{
			Entries: []kmsg.AlterClientQuotasResponseEntry{{Entity: []kmsg.AlterClientQuotasResponseEntryEntity{
				{Type: "user", Name: &name}, {Type: "client-id"},
			}}},
		}, "NONE [QUOTA:user=orders,client-id=<default>]; "},
	} {
		if !IsChange(test.request.Key()) {
			t.Errorf("%s is no change", kmsg.NameForKey(test.request.Key()))
		}
		got := ""
		for _, one := range Changes(test.request, test.response) {
			got += fmt.Sprintf("%v %v; ", one.Outcome, one.Resources)
		}
		if got != test.want || strings.Contains(got, hidden) {
			t.Errorf("%s: got %q, want %q", kmsg.NameForKey(test.request.Key()), got, test.want)
		}
	}
	if IsChange(int16(kmsg.OffsetCommit)) {
		t.Error("a commit is a change")
	}
}

// TestEveryChangeNamesSomething: an API that is listed and not read would be recorded as nothing.
func TestEveryChangeNamesSomething(t *testing.T) {
	for _, key := range mutatingAPIs {
		request := key.Request()
		request.SetVersion(request.MaxVersion())
		response := request.ResponseKind()
		fill(response, request)
		if len(Changes(request, response)) == 0 {
			t.Errorf("%s: got no change", key.Name())
		}
	}
}

func FuzzTextOfClients(f *testing.F) {
	f.Add("ann", "orders\n{\"level\":\"info\"}")
	f.Add(strings.Repeat("é", 200), strings.Repeat("x", 10_000))
	f.Add("\xff\xfe", "\x00")
	f.Fuzz(func(t *testing.T, who, what string) {
		many := make([]string, 100)
		for i := range many {
			many[i] = what
		}
		e := Event{Principal: who, Client: what, Resources: many}.bounded()
		one := recordOf(&e)
		text := one.encode()
		if strings.ContainsAny(string(text), "\n\r") || !utf8.Valid(text) {
			t.Errorf("got %q, want one line of UTF-8", text)
		}
		if size := len(e.Principal) + len(e.Client); size > 2*(maxText+3) {
			t.Errorf("got %d bytes of text", size)
		}
		var back Record
		if err := json.Unmarshal(text, &back); err != nil {
			t.Error(err)
		}
	})
}

// fill gives a response, and where it counts the request, one entry in each list, down to the last one.
func fill(messages ...any) {
	for _, one := range messages {
		fillValue(reflect.ValueOf(one).Elem())
	}
}

func fillValue(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); field.CanSet() && v.Type().Field(i).Name != "UnknownTags" {
				fillValue(field)
			}
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Struct {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			fillValue(v.Index(0))
		}
	}
}
