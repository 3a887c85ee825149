package upgrade

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func anyACL() *kmsg.DescribeACLsRequest {
	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType, request.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	request.Operation, request.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	return request
}

func (d *description) addACLs(ctx context.Context) error {
	answer, err := anyACL().RequestWith(ctx, d.client)
	if err != nil {
		return err
	}
	var lines []string
	for _, resource := range answer.Resources {
		for _, one := range resource.ACLs {
			lines = append(lines, fmt.Sprintf("acl %s %s %s: %s %s %s from %s", resource.ResourceType,
				resource.ResourcePatternType, resource.ResourceName, one.PermissionType, one.Principal, one.Operation,
				one.Host))
		}
	}
	d.sorted(lines)
	return kerr.ErrorForCode(answer.ErrorCode)
}

// membersTag is the tagged field of DescribeACLs that has the members of roles. Releases before 0.3.0 ignore it.
const membersTag = 0x4348

func (d *description) addRoles(ctx context.Context) error {
	request := anyACL()
	request.UnknownTags.Set(membersTag, []byte("{}"))
	answer, err := request.RequestWith(ctx, d.client)
	if err != nil {
		return err
	}
	var members []struct{ Group, Principal string }
	answer.UnknownTags.Each(func(tag uint32, value []byte) {
		if tag == membersTag {
			err = json.Unmarshal(value, &members)
		}
	})
	var lines []string
	for _, member := range members {
		lines = append(lines, fmt.Sprintf("role %s has %s", member.Group, member.Principal))
	}
	d.sorted(lines)
	return errors.Join(err, kerr.ErrorForCode(answer.ErrorCode))
}

func (d *description) addQuotas(ctx context.Context) error {
	quotas, err := kadm.NewClient(d.client).DescribeClientQuotas(ctx, false, nil)
	var lines []string
	for _, quota := range quotas {
		var entity []string
		for _, component := range quota.Entity {
			entity = append(entity, component.Type+"="+orNone(component.Name))
		}
		slices.Sort(entity)
		for _, value := range quota.Values {
			lines = append(lines, fmt.Sprintf("quota of %s: %s=%g", entity, value.Key, value.Value))
		}
	}
	d.sorted(lines)
	return err
}

func passwordOf(user string) string { return "password of " + user }

// credential is what a client logs in with.
type credential struct {
	user, password string
	mechanism      kadm.ScramMechanism
	isToken        bool
}

// logIn returns a client of the SASL listener.
func (e endpoint) logIn(as credential) (*kgo.Client, error) {
	auth := scram.Auth{User: as.user, Pass: as.password, IsToken: as.isToken}
	mechanism := auth.AsSha256Mechanism()
	if as.mechanism == kadm.ScramSha512 {
		mechanism = auth.AsSha512Mechanism()
	}
	return e.connect(kgo.SeedBrokers(e.sasl), kgo.SASL(mechanism))
}

// addUsers logs in with each credential of each user, with a wrong password, and with the user's delegation tokens.
func (d *description) addUsers(ctx context.Context) error {
	users, err := kadm.NewClient(d.client).DescribeUserSCRAMs(ctx)
	if err := errors.Join(err, users.Error()); err != nil {
		return err
	}
	for _, user := range users.Sorted() {
		slices.SortFunc(user.CredInfos, func(x, y kadm.CredInfo) int { return int(x.Mechanism - y.Mechanism) })
		var as credential
		for _, info := range user.CredInfos {
			d.line("user %s: SCRAM mechanism %d, %d iterations", user.User, info.Mechanism, info.Iterations)
			as = credential{user: user.User, password: passwordOf(user.User), mechanism: info.Mechanism}
			if err := d.addLogin(ctx, as); err != nil {
				return fmt.Errorf("log in as %s: %w", user.User, err)
			}
		}
		wrong := as
		wrong.password = "wrong"
		if err := d.addLogin(ctx, wrong); !errors.Is(err, kerr.SaslAuthenticationFailed) {
			return fmt.Errorf("log in as %s with a wrong password: got %v", user.User, err)
		}
		if err := d.addTokens(ctx, as); err != nil {
			return fmt.Errorf("delegation tokens of %s: %w", user.User, err)
		}
	}
	return nil
}

// addLogin adds the topics that the ACLs let a client see.
func (d *description) addLogin(ctx context.Context, as credential) error {
	client, err := d.endpoint.logIn(as)
	if err != nil {
		return err
	}
	defer client.Close()
	visible, err := kadm.NewClient(client).ListTopics(ctx)
	if err == nil {
		d.line("  logs in and sees %q", visible.Names())
	}
	return err
}

// addTokens adds the tokens that a user owns or may renew.
func (d *description) addTokens(ctx context.Context, as credential) error {
	client, err := d.endpoint.logIn(as)
	if err != nil {
		return err
	}
	defer client.Close()
	tokens, err := kadm.NewClient(client).DescribeDelegationTokens(ctx)
	if err != nil {
		return err
	}
	for _, token := range tokens {
		d.line("token %s of %s, seen by %s: issued %d, expires %d, at most %d, HMAC with checksum %08x", token.TokenID,
			token.Owner.Name, as.user, token.IssueTimestamp.UnixMilli(), token.ExpiryTimestamp.UnixMilli(),
			token.MaxTimestamp.UnixMilli(), crc32.ChecksumIEEE(token.HMAC))
		password := base64.StdEncoding.EncodeToString(token.HMAC)
		if err := d.addLogin(ctx, credential{token.TokenID, password, as.mechanism, true}); err != nil {
			return err
		}
	}
	return nil
}
