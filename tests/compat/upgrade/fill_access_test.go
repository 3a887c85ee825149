package upgrade

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kadm"
)

func (f *filler) addACLs() error {
	admin := kadm.NewClient(f.client)
	for _, acls := range []*kadm.ACLBuilder{
		kadm.NewACLs().Allow("User:reader", "User:other").Topics("co").Operations(kadm.OpRead).
			ResourcePatternType(kadm.ACLPatternPrefixed),
		kadm.NewACLs().Deny("User:other").Topics("copied").Operations(kadm.OpAll).
			ResourcePatternType(kadm.ACLPatternLiteral),
		kadm.NewACLs().Allow("User:reader").AllowHosts("192.0.2.1").Groups("members").TransactionalIDs("committed").
			Clusters().Operations(kadm.OpDescribe).ResourcePatternType(kadm.ACLPatternLiteral),
	} {
		results, err := admin.CreateACLs(f.ctx, acls)
		for _, result := range results {
			err = errors.Join(err, result.Err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addRoles lets the user reader see a topic only as the member of a role, which the user other has left.
func (f *filler) addRoles() error {
	return errors.Join(f.command("role add auditors reader other"), f.command("role remove auditors other --yes"),
		f.command("acl allow Group:auditors read zipped"))
}

// addQuotas adds quotas for each kind of entity. They are too high to slow the tests down.
func (f *filler) addQuotas() error {
	user := kadm.ClientQuotaEntityComponent{Type: "user", Name: new("reader")}
	clientID := kadm.ClientQuotaEntityComponent{Type: "client-id", Name: new("billing")}
	quota := func(key string, value float64, entity ...kadm.ClientQuotaEntityComponent) kadm.AlterClientQuotaEntry {
		return kadm.AlterClientQuotaEntry{Entity: entity, Ops: []kadm.AlterClientQuotaOp{{Key: key, Value: value}}}
	}
	results, err := kadm.NewClient(f.client).AlterClientQuotas(f.ctx, []kadm.AlterClientQuotaEntry{
		quota("consumer_byte_rate", 20e6, user),
		quota("request_percentage", 150.5, user, clientID),
		quota("controller_mutation_rate", 100, clientID),
		quota("producer_byte_rate", 1e9, kadm.ClientQuotaEntityComponent{Type: "user"}), // the default of all users
		quota("connection_creation_rate", 50, kadm.ClientQuotaEntityComponent{Type: "ip", Name: new("192.0.2.1")}),
	})
	for _, result := range results {
		err = errors.Join(err, result.Err)
	}
	return err
}

// addUsers adds a user with both SCRAM mechanisms, two with a single mechanism, and a delegation token.
func (f *filler) addUsers() error {
	for _, user := range []kadm.UpsertSCRAM{
		{User: "reader", Mechanism: kadm.ScramSha256, Iterations: 4096},
		{User: "reader", Mechanism: kadm.ScramSha512, Iterations: 4096},
		{User: "other", Mechanism: kadm.ScramSha512, Iterations: 5000},
		{User: registryUser, Mechanism: kadm.ScramSha256, Iterations: 4096},
	} {
		user.Password = passwordOf(user.User)
		results, err := kadm.NewClient(f.client).AlterUserSCRAMs(f.ctx, nil, []kadm.UpsertSCRAM{user})
		if err := errors.Join(err, results.Error()); err != nil {
			return err
		}
	}
	return f.until("create a delegation token", func() error { // The node may not know the user yet.
		client, err := f.endpoint.logIn(credential{"reader", passwordOf("reader"), kadm.ScramSha256, false})
		if err != nil {
			return err
		}
		defer client.Close()
		_, err = kadm.NewClient(client).CreateDelegationToken(f.ctx, kadm.CreateDelegationToken{
			Renewers: []kadm.Principal{{Type: "User", Name: "other"}},
		})
		return err
	})
}
