package stage

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/config"
)

// issuerSettings makes the console a client of the provider in tests/interop/console/provider.
func issuerSettings(issuer string) config.OAuth {
	o := config.Default().OAuth
	o.Name, o.Issuer, o.ClientID, o.ClientSecret = "staff", issuer, "console", "console-secret"
	o.SubjectClaim, o.GroupsClaim, o.UserPrefix = "preferred_username", "groups", "staff/"
	o.ClockSkew = 2 * time.Minute // A slow machine must still accept a token that lasts only seconds.
	return o
}

// GrantGroups allows Group:payments the topics payments and orders, and denies orders to Group:interns.
func (s *Stage) GrantGroups(ctx context.Context) error {
	client, err := s.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	var errs []error
	for _, rule := range []*kadm.ACLBuilder{
		kadm.NewACLs().Allow("Group:payments").Topics("payments", "orders"),
		kadm.NewACLs().Deny("Group:interns").Topics("orders"),
	} {
		rule.ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpAll)
		created, err := kadm.NewClient(client).CreateACLs(ctx, rule)
		errs = append(errs, err)
		for _, one := range created {
			errs = append(errs, one.Err)
		}
	}
	return errors.Join(errs...)
}
