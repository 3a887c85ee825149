package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// cluster sends the requests about groups.
type cluster struct {
	session *ops.Session
	ctx     context.Context
	client  *kgo.Client
	admin   *kadm.Client

	logs     map[string]topicLogs // the result of the last call of listLogs
	unlisted error                // why the list of groups may be incomplete
	quiet    bool                 // the caller reports what is unknown, so no notes are written
}

func (c *cluster) note(format string, values ...any) {
	if !c.quiet {
		c.session.Note(format, values...)
	}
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
func (c *cluster) list() ([]*Group, error) {
	return c.listed(c.client.RequestSharded(c.ctx, kmsg.NewPtrListGroupsRequest()))
}

// listed merges the ListGroups responses of all nodes. A group whose coordinator is moving may be in two
// responses, and is returned once.
func (c *cluster) listed(shards []kgo.ResponseShard) ([]*Group, error) {
	var found []*Group
	answered := false
	for _, shard := range shards {
		err := shard.Err
		if err == nil {
			answer := shard.Resp.(*kmsg.ListGroupsResponse)
			for _, one := range answer.Groups {
				found = append(found, &Group{
					Name: one.Group, Type: strings.ToLower(one.GroupType), State: one.GroupState,
					Coordinator: shard.Meta.NodeID,
				})
			}
			err = kerr.ErrorForCode(answer.ErrorCode)
		}
		if err != nil {
			c.unlisted = fmt.Errorf("node %d does not list its groups: %w", shard.Meta.NodeID, err)
			c.note("%v", c.unlisted)
			continue
		}
		answered = true
	}
	if !answered && c.unlisted != nil {
		return nil, c.unlisted
	}
	slices.SortFunc(found, func(a, b *Group) int { return cmp.Compare(a.Name, b.Name) })
	return slices.CompactFunc(found, func(a, b *Group) bool { return a.Name == b.Name }), nil
}

// pick returns the groups that patterns fit; all without a pattern.
func (c *cluster) pick(patterns []string) ([]*Group, error) {
	all, err := c.list()
	if err != nil || len(patterns) == 0 {
		return all, err
	}
	byName, names := make(map[string]*Group), make([]string, len(all))
	for i, one := range all {
		byName[one.Name], names[i] = one, one.Name
	}
	picked, unmatched := ops.MatchNames(names, patterns)
	for _, pattern := range unmatched {
		if err := c.missing(pattern); err != nil {
			return nil, err
		}
	}
	chosen := make([]*Group, len(picked))
	for i, name := range picked {
		chosen[i] = byName[name]
	}
	return chosen, nil
}

// existing returns the listed groups that have one of the names, or all if there are no names.
func (c *cluster) existing(names []string) ([]*Group, error) {
	wanted := make(map[string]bool, len(names))
	for _, name := range names {
		wanted[name] = true
	}
	all, err := c.list()
	return slices.DeleteFunc(all, func(g *Group) bool { return len(names) > 0 && !wanted[g.Name] }), err
}

// missing returns the error for a group that is not listed: it does not exist, the user is not authorized to
// see it, or its coordinator is not available.
func (c *cluster) missing(name string) error {
	described, err := c.admin.DescribeGroups(c.ctx, name)
	switch {
	case errors.Is(err, kerr.GroupAuthorizationFailed):
		return fmt.Errorf("group %s: %w", show.Text(name), err)
	case errors.Is(cmp.Or(err, described[name].Err), kerr.CoordinatorNotAvailable):
		return fmt.Errorf("cannot tell whether group %s exists: %w, or its partition of __consumer_offsets "+
			"has no leader", show.Text(name), errNoAnswer)
	case c.unlisted != nil && (err != nil || kerr.IsRetriable(described[name].Err)):
		return fmt.Errorf("cannot tell whether group %s exists: %w", show.Text(name), errNoAnswer)
	}
	return fmt.Errorf("there is no group %s%s", show.Text(name), c.whyMissing(name))
}

// described picks groups and asks for their members and positions.
func (c *cluster) described(patterns []string) ([]*Group, error) {
	groups, err := c.pick(patterns)
	if err != nil {
		return nil, err
	}
	if err := c.describe(groups); err != nil {
		return nil, err
	}
	c.fetchOffsets(groups)
	return groups, c.measureLag(groups)
}
