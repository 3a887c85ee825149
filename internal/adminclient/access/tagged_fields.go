package access

import (
	"cmp"
	"encoding/json"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/requests"
)

var errNoRoles = errors.New("the broker knows neither roles nor acl explain: " +
	"it is Apache Kafka or an older version of Chronik")

// describeTagged sends a DescribeACLs request with a tag, and decodes the same tag of the response into
// result. It returns the ACLs of the response.
func describeTagged(s *ops.Session, client *kgo.Client, tag acl.Tag, value, result any) ([]Rule, error) {
	request := requests.AllACLs()
	request.Principal = new(userPrefix) // A broker that ignores the tag has no ACLs of this principal to list.
	tag.Set(&request.UnknownTags, value)
	answer, err := request.RequestWith(s.Context, client)
	if err != nil {
		return nil, err
	}
	err = ops.ErrorOf(answer.ErrorCode, answer.ErrorMessage)
	if tag != acl.MembersTag && errors.Is(err, kerr.SecurityDisabled) {
		return nil, errors.Join(errNoRoles, err)
	}
	data, found := tag.Find(&answer.UnknownTags)
	if err != nil || !found {
		return nil, cmp.Or(err, errNoRoles)
	}
	return rulesOf(answer), json.Unmarshal(data, result)
}

// alterMembers changes memberships. A broker that ignores the tag changes nothing, and returns no result.
func alterMembers(s *ops.Session, client *kgo.Client, change acl.MemberChange) error {
	request := kmsg.NewPtrCreateACLsRequest()
	acl.MembersTag.Set(&request.UnknownTags, change)
	answer, err := request.RequestWith(s.Context, client)
	if err != nil {
		return err
	}
	if len(answer.Results) == 0 {
		return errNoRoles
	}
	return ops.ErrorOf(answer.Results[0].ErrorCode, answer.Results[0].ErrorMessage)
}
