package security

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeUserSCRAMCredentials, version 0 (KIP-554)
//
// The response lists the SCRAM mechanisms of each user, and nothing that helps to guess the password. With
// admintag.LoginsTag it has what a standby cluster needs in its place: all credentials, memberships and
// quotas. That takes Alter on the cluster, with which a user could set any password.
func DescribeUserSCRAMCredentials(env *request.Env, client request.Client, r *protocol.Request,
) kmsg.Response {
	body := r.Body.(*kmsg.DescribeUserSCRAMCredentialsRequest)
	if admintag.LoginsTag.IsIn(&body.UnknownTags) {
		return exportLogins(env, client)
	}
	known := env.Image().Users()
	asked := make(map[string]int, len(body.Users))
	for _, one := range body.Users {
		asked[one.Name]++
	}
	if len(body.Users) == 0 {
		for key := range known.All() {
			asked[key.User] = 1
		}
	}
	response := kmsg.NewPtrDescribeUserSCRAMCredentialsResponse()
	for _, name := range slices.Sorted(maps.Keys(asked)) {
		one := kmsg.NewDescribeUserSCRAMCredentialsResponseResult()
		one.User, one.CredentialInfos = name, credentialsOf(known, name)
		var err error
		switch {
		case asked[name] > 1:
			one.CredentialInfos = nil
			err = protocol.Errorf(protocol.DuplicateResource, "Cannot describe SCRAM credentials for the same user "+
				"twice in a single request: %s", common.Truncate(name))
		case len(one.CredentialInfos) == 0:
			err = protocol.Errorf(protocol.ResourceNotFound,
				"Attempt to describe a user credential that does not exist: %s", common.Truncate(name))
		}
		one.ErrorCode, one.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		response.Results = append(response.Results, one)
	}
	return response
}

func exportLogins(env *request.Env, client request.Client) kmsg.Response {
	response := kmsg.NewPtrDescribeUserSCRAMCredentialsResponse()
	// Without ACLs everybody has that permission, but a client that has not logged in gets no credentials.
	isAnonymous := client.Principal == request.Anonymous && env.Image().Users().Len() > 0
	if isAnonymous || !env.May(client, acl.Alter, acl.Cluster) {
		response.ErrorCode = int16(protocol.ClusterAuthorizationFailed)
		admintag.LoginsTag.Set(&response.UnknownTags, nil)
		return response
	}
	admintag.LoginsTag.Set(&response.UnknownTags, image.ExportLogins(env.Image()))
	return response
}

func credentialsOf(known users.Set, name string,
) (infos []kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo) {
	for _, m := range users.Mechanisms() {
		if credential, has := known.Find(name, m); has {
			one := kmsg.NewDescribeUserSCRAMCredentialsResponseResultCredentialInfo()
			one.Mechanism, one.Iterations = int8(m), credential.Iterations
			infos = append(infos, one)
		}
	}
	return infos
}
