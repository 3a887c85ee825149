package imports

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// group is the reported result for one group.
type group struct {
	Name      string `json:"name"`
	Positions int    `json:"positions"`         // that were copied
	Removed   int    `json:"removed,omitempty"` // positions that the source no longer has
	Problem   string `json:"problem,omitempty"` // why some or all were not

	share bool
}

// warnOfHiddenOffsetsTopic asks for that topic by name, since a list of all topics omits the hidden ones.
// If the source does not answer, fetchPositions reports that.
func (r *run) warnOfHiddenOffsetsTopic(ctx context.Context) {
	if !r.wants(groupsPart) {
		return
	}
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: new(image.OffsetsTopic)}}
	metadata, err := request.RequestWith(ctx, r.from.client)
	if err == nil && rules.CoordinatorsOf(metadata).Hidden {
		r.warn("%s.", rules.HiddenOffsetsTopic)
	}
}

// fetchPositions asks the source for the offsets of its groups. It asks by name for the groups of earlier
// imports, since a list also lacks the groups that the user may not see.
func (r *run) fetchPositions(ctx context.Context) error {
	names, selection := map[string]bool{}, r.command.selection()
	for key := range r.state {
		if key.Source == r.sourceID && key.Group != "" && selection.Selects(key.Topic) {
			names[key.Group] = true
		}
	}
	r.positions, r.shares = nil, map[string]error{}
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, r.from.client)
	if err != nil {
		return fmt.Errorf("%s, groups: %w", r.from.role, err)
	}
	for _, shard := range r.from.client.RequestSharded(ctx, kmsg.NewPtrListGroupsRequest()) {
		if shard.Err != nil {
			return fmt.Errorf("%s, groups: %w", r.from.role, shard.Err)
		}
		answer := shard.Resp.(*kmsg.ListGroupsResponse)
		if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
			return fmt.Errorf("%s, groups: %w", r.from.role, err)
		}
		for _, one := range answer.Groups {
			if names[one.Group] = true; one.GroupType == share {
				r.shares[one.Group] = nil
				delete(names, one.Group)
			}
		}
	}
	r.positions = r.from.admin.FetchManyOffsets(ctx, slices.Collect(maps.Keys(names))...)
	r.fetchShareStarts(ctx)
	if err := rules.CoordinatorsOf(metadata).Err; err != nil { // The listed groups are copied all the same.
		return fmt.Errorf("%s, groups: %w", r.from.role, err)
	}
	return nil
}

// fetchError returns why the offsets of a group are unknown. A group that does not exist has no offsets.
func (c *cluster) fetchError(answer kadm.FetchOffsetsResponse) error {
	err := errors.Join(answer.Err, answer.Fetched.Error())
	if err == nil || errors.Is(err, kerr.GroupIDNotFound) {
		return nil
	}
	return fmt.Errorf("%s: %w", c.role, err)
}

// groupPlan says what an import does about the offsets of one group.
type groupPlan struct {
	here           kadm.OffsetResponses // The offsets that the new cluster has.
	commit         kadm.Offsets
	remove         kadm.TopicsSet
	passed, beyond int   // Partitions where the group is further on its own, or beyond what was copied.
	before, after  state // What is recorded before and after the offsets change.
}

// planGroup compares the offsets of a group in both clusters. Only an offset that an import has committed
// moves back or is deleted.
func (r *run) planGroup(name string, there, here kadm.OffsetResponses) groupPlan {
	plan := groupPlan{here: here, before: state{}, after: state{}}
	_, isShare := r.shares[name]
	for _, topic := range r.Topics {
		key := stateKey{Source: r.sourceID, Topic: topic.Name, Group: name}
		known := r.state[key]
		if topic.failed() || known == nil && there[topic.Name] == nil {
			continue
		}
		before, after := map[int32][]int64{}, map[int32][]int64{}
		for i, p := range topic.parts {
			number := int32(i)
			wanted, now := offsetIn(there, topic.Name, number), offsetIn(here, topic.Name, number)
			imported := known != nil && known.CopyID == topic.copyID && slices.Contains(known.Offsets[number], now.At)
			if imported {
				before[number] = []int64{now.At}
			}
			switch action := rules.DecideOffset(wanted.At, now.At, imported); {
			case action == rules.DeleteOffset:
				plan.remove.Add(topic.Name, number)
			case action == rules.KeepOffset:
			case action == rules.PassedOffset:
				plan.passed++
			case protocol.Offset(wanted.At) > p.compared && p.compared < p.there.end:
				plan.beyond++
				after[number] = before[number]
			default:
				wanted.LeaderEpoch = -1 // The epochs of the source mean nothing in the new cluster.
				if isShare {
					ranges := finishedIn(wanted).Within(wanted.At, int64(p.compared)).List()
					if now.At <= wanted.At { // Workers of the new cluster may have finished other jobs.
						ranges = append(ranges, finishedIn(now).From(wanted.At).List()...)
					}
					wanted.Metadata = string(finished.Of(ranges...))
				}
				plan.commit.Add(wanted)
				before[number], after[number] = append(before[number], wanted.At), []int64{wanted.At}
			}
		}
		plan.before[key], plan.after[key] = &stateValue{CopyID: topic.copyID, Offsets: before}, nil
		if len(after) > 0 {
			plan.after[key] = &stateValue{CopyID: topic.copyID, Offsets: after}
		}
	}
	return plan
}

// offsetIn returns the committed offset of a partition, which is at -1 if there is none.
func offsetIn(all kadm.OffsetResponses, topic string, partition int32) kadm.Offset {
	if found, there := all.Lookup(topic, partition); there {
		return found.Offset
	}
	return kadm.Offset{At: -1}
}

// syncGroups copies the offsets of the groups that have no members in the new cluster.
func (r *run) syncGroups(ctx context.Context) {
	names := slices.Sorted(maps.Keys(r.positions))
	now := r.to.admin.FetchManyOffsets(ctx, names...)
	for _, name := range names {
		done := group{Name: name}
		if _, done.share = r.shares[name]; done.share {
			now[name] = r.to.shareStarts(ctx, name, requests.Known{})
		}
		err := errors.Join(r.from.fetchError(r.positions[name]), r.to.fetchError(now[name]))
		if err == nil {
			err = r.syncGroup(ctx, &done, r.planGroup(name, r.positions[name].Fetched, now[name].Fetched))
		}
		if err != nil {
			done.Problem = err.Error()
			r.fail(fmt.Errorf("group %q: %w", name, err))
		}
		if done != (group{Name: name, share: done.share}) {
			r.Groups = append(r.Groups, done)
		}
	}
}

func (r *run) syncGroup(ctx context.Context, done *group, plan groupPlan) error {
	if err := r.save(ctx, plan.before); err != nil {
		return err
	}
	switch err := r.to.changeOffsets(ctx, done, plan); {
	case errors.Is(err, kerr.UnknownMemberID), errors.Is(err, kerr.IllegalGeneration),
		errors.Is(err, kerr.StaleMemberEpoch), errors.Is(err, kerr.RebalanceInProgress),
		errors.Is(err, kerr.GroupSubscribedToTopic), errors.Is(err, kerr.NonEmptyGroup):
		done.Problem = "it has members in the new cluster, and keeps its positions"
		for key := range plan.after {
			plan.after[key] = nil // The offsets belong to the members from now on.
		}
	case err != nil:
		return fmt.Errorf("%s: %w", r.to.role, err)
	case plan.passed > 0:
		done.Problem = fmt.Sprintf("it is further in %s of the new cluster, and stays there",
			show.Counted(plan.passed, "partition", "partitions"))
	case plan.beyond > 0:
		return fmt.Errorf("its positions in %s are beyond what was copied",
			show.Counted(plan.beyond, "partition", "partitions"))
	}
	return r.save(ctx, plan.after)
}

// changeOffsets commits and deletes the offsets of a group, and counts them in done.
func (c *cluster) changeOffsets(ctx context.Context, done *group, plan groupPlan) error {
	if done.share {
		return c.changeShareStarts(ctx, done, plan)
	}
	if len(plan.commit) > 0 {
		commit := func() error { return c.admin.CommitAllOffsets(ctx, done.Name, plan.commit) }
		if err := retry(ctx, commit); err != nil {
			return err
		}
		plan.commit.Each(func(kadm.Offset) { done.Positions++ })
	}
	if len(plan.remove) > 0 {
		answers, err := c.admin.DeleteOffsets(ctx, done.Name, plan.remove)
		if err := errors.Join(err, answers.Error()); err != nil {
			return err
		}
		plan.remove.Each(func(string, int32) { done.Removed++ })
	}
	return nil
}
