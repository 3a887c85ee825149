package site

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// ACLs asks for all ACLs of the source. The error has SECURITY_DISABLED if it has no authorizer.
func (s Source) ACLs(c *kit.Context, then func(*kit.Context, []rules.ACL, error)) {
	call := kafkaclient.Call{Request: requests.AllACLs()}
	Send(c, s, call, func(c *kit.Context, response *kmsg.DescribeACLsResponse, err error) {
		if err == nil {
			err = kafkaclient.ErrorOf(response.ErrorCode, nil)
		}
		if err != nil {
			then(c, nil, err)
			return
		}
		then(c, rules.ACLsOf(response), nil)
	})
}

// Users is what a source tells of its users.
type Users struct {
	Logins *image.ExportedLogins // Only Chronik gives them out.
	Names  []string              // of the users with a password, if another source lists them
}

// Users asks for the users of the source. A refusal is an error, since it hides what the source is.
func (s Source) Users(c *kit.Context, then func(*kit.Context, Users, error)) {
	request := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
	admintag.LoginsTag.Set(&request.UnknownTags, nil)
	call := kafkaclient.Call{Request: request}
	Send(c, s, call, func(c *kit.Context, response *kmsg.DescribeUserSCRAMCredentialsResponse, err error) {
		var found Users
		switch {
		case protocol.CodeOf(err) == protocol.UnsupportedVersion: // Kafka before 2.7
			err = nil
		case err != nil:
		case response.ErrorCode != 0:
			err = kafkaclient.ErrorOf(response.ErrorCode, nil)
		case admintag.LoginsTag.Read(&response.UnknownTags, &found.Logins):
		default:
			for _, user := range response.Results {
				found.Names = append(found.Names, user.User)
			}
		}
		then(c, found, err)
	})
}
