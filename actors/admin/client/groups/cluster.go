package groups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/admin/client/show"
)

// cluster sends the requests about groups.
type cluster struct {
	session *ops.Session
	ctx     context.Context
	client  *kgo.Client
	admin   *kadm.Client
}

func connect(s *ops.Session) (*cluster, error) {
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	return &cluster{session: s, ctx: s.Context, client: client, admin: kadm.NewClient(client)}, nil
}

// list returns the groups that the user may see, sorted by name, with only the fields that ListGroups
// reports. It adds a note for each node that fails.
func (c *cluster) list() ([]*group, error) {
	return c.listed(c.client.RequestSharded(c.ctx, kmsg.NewPtrListGroupsRequest()))
}

// listed merges the ListGroups responses of all nodes. A group whose coordinator is moving may be in two
// responses, and is returned once.
func (c *cluster) listed(shards []kgo.ResponseShard) ([]*group, error) {
	var found []*group
	var failed error
	answered := false
	for _, shard := range shards {
		err := shard.Err
		if err == nil {
			answer := shard.Resp.(*kmsg.ListGroupsResponse)
			for _, one := range answer.Groups {
				found = append(found, &group{
					Name: one.Group, Type: strings.ToLower(one.GroupType), State: one.GroupState,
					Coordinator: shard.Meta.NodeID,
				})
			}
			err = kerr.ErrorForCode(answer.ErrorCode)
		}
		if err != nil {
			failed = fmt.Errorf("node %d does not list its groups: %w", shard.Meta.NodeID, err)
			c.session.Note("%v", failed)
			continue
		}
		answered = true
	}
	if !answered && failed != nil {
		return nil, failed
	}
	sortByName(found)
	return slices.CompactFunc(found, func(a, b *group) bool { return a.Name == b.Name }), nil
}

// pick returns the groups that patterns fit; all without a pattern.
func (c *cluster) pick(patterns []string) ([]*group, error) {
	all, err := c.list()
	if err != nil || len(patterns) == 0 {
		return all, err
	}
	byName, names := make(map[string]*group), make([]string, len(all))
	for i, one := range all {
		byName[one.Name], names[i] = one, one.Name
	}
	picked, unmatched := ops.MatchNames(names, patterns)
	for _, pattern := range unmatched {
		if err := c.missing(pattern); err != nil {
			return nil, err
		}
	}
	chosen := make([]*group, len(picked))
	for i, name := range picked {
		chosen[i] = byName[name]
	}
	return chosen, nil
}

// missing returns the error for a group that is not listed: it does not exist, or the user is not authorized
// to see it.
func (c *cluster) missing(name string) error {
	if _, err := c.admin.DescribeGroups(c.ctx, name); errors.Is(err, kerr.GroupAuthorizationFailed) {
		return fmt.Errorf("group %s: %w", show.Text(name), err)
	}
	return fmt.Errorf("there is no group %s", show.Text(name))
}

// described picks groups and asks for their members and positions.
func (c *cluster) described(patterns []string) ([]*group, error) {
	groups, err := c.pick(patterns)
	if err != nil {
		return nil, err
	}
	if err := c.describe(groups); err != nil {
		return nil, err
	}
	return groups, c.fetchOffsets(groups)
}
