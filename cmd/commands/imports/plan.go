package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/internal/spelling"
	"github.com/chronik-go/chronik/protocol"
)

// work is the plan and the progress for one topic.
type work struct {
	Name       string            `json:"name"`
	State      string            `json:"state"` // before the import
	Partitions int               `json:"partitions"`
	Replicas   int               `json:"copies"`
	Records    int64             `json:"records"`           // offsets that the copy lacked
	Bytes      *int64            `json:"bytes"`             // about; null: the source does not say
	Configs    map[string]string `json:"configs"`           // that the copy has; null: none were to be copied
	Problem    string            `json:"problem,omitempty"` // why the copy is not equal to the source

	parts            []part
	sourceID, copyID string
	original         kafkaconfig.Original
	source           topicConfigs
	found            map[string]string // the configs that are set for the copy
	own              map[string]string // the same, with those put back that an older import has swapped
	imported         map[string]string // the configs that earlier imports have set
	held             bool              // this import has to release the topic
}

func (w *work) failed() bool { return w.Problem != "" }

// part is one partition of a topic.
type part struct {
	there    span            // what the source has
	before   protocol.Offset // where the copy ended when the import began
	compared protocol.Offset // up to where both are known to be equal
	start    protocol.Offset // where the copy begins now
	end      protocol.Offset // where the copy ends now, unless writing
	writing  bool            // a write has begun and is not known to have ended
	size     *int64          // in the source, nil if it is unknown
}

// The states of a topic before the import.
const (
	isNew     = "new"
	isPartial = "partly copied"
	isWhole   = "copied"
)

// importAgain says what to do about a copy that no import can bring up to date.
const importAgain = "delete the copy to import it again, or leave it out with --except"

// differentError refuses a topic of the new cluster that is no copy of the source's.
type differentError struct{ topic, reason string }

func (d *differentError) Error() string {
	return fmt.Sprintf("the new cluster has a topic %q that is no copy of the source's: %s. It was not "+
		"changed. Delete that topic, or leave it out with --except", d.topic, d.reason)
}

// workOn plans the work for a topic by what both clusters have of it; copy is nil if there is none.
func workOn(source, copy *log) (*work, error) {
	w := &work{Name: source.name, State: isNew, Replicas: source.copies, sourceID: source.id}
	w.original = source.original
	if copy != nil {
		w.Replicas, w.State, w.copyID = copy.copies, isWhole, copy.id
		if len(copy.spans) > len(source.spans) {
			reason := fmt.Sprintf("it has %s and not %d",
				show.Counted(len(copy.spans), "partition", "partitions"), len(source.spans))
			return nil, &differentError{source.name, reason}
		}
	}
	w.follow(source)
	for i := range w.parts {
		one, here := &w.parts[i], span{}
		if copy != nil && i < len(copy.spans) {
			here = copy.spans[i]
		}
		if here.end > one.there.end {
			reason := fmt.Sprintf("partition %d ends at offset %d, and the source's at %d", i, here.end, one.there.end)
			return nil, &differentError{source.name, reason}
		}
		one.start, one.before, one.end = here.start, here.end, here.end
		if here.end < one.there.stable && w.State == isWhole {
			w.State = isPartial
		}
		w.Records += one.left()
	}
	return w, nil
}

// left returns how many offsets with records the copy lacked.
func (p *part) left() int64 { return int64(max(p.there.stable-max(p.before, p.there.start), 0)) }

// follow updates the partitions with the source's current offsets.
func (w *work) follow(source *log) {
	w.parts = append(w.parts, make([]part, len(source.spans)-len(w.parts))...) // a topic never has fewer
	w.Partitions = len(w.parts)
	for i := range w.parts {
		w.parts[i].there = source.spans[i]
	}
}

// plan looks at both clusters and changes nothing. A topic that cannot be copied becomes a problem of the
// run, and is not among its topics.
func (r *run) plan(ctx context.Context) (err error) {
	if r.state, r.forgeable, err = r.to.loadState(ctx); err != nil {
		return err
	}
	names, err := r.choose(ctx)
	if err != nil {
		return err
	}
	if r.defaults, err = r.to.defaults(ctx); err != nil {
		return err
	}
	sources, err := r.from.describeTopics(ctx, names)
	if err != nil {
		return err
	}
	copies, err := r.to.describeTopics(ctx, names)
	if err != nil {
		return err
	}
	there, here := r.from.configs(ctx, namesOf(sources)), r.to.configs(ctx, namesOf(copies))
	translated := translateConfigs(there)
	sizes := r.from.sizes(ctx, sources)
	r.foreignTopics = map[string]bool{}
	for _, name := range names {
		source, copy := sources[name], copies[name]
		imported := copy != nil && r.stateOf(copy) != nil
		if source == nil && !imported && r.state[r.topicKey(name)] != nil &&
			!slices.Contains(r.command.Topics, name) {
			continue // Both the topic and its copy were deleted.
		}
		one, err := r.matchTopic(source, copy, there[name], here[name])
		if err == nil {
			one.estimate(source, sizes)
			err = r.planTopic(ctx, one, copy)
		}
		if err != nil {
			r.foreignTopics[name] = copy != nil && !imported
			if copy != nil {
				err = withHoldHint(err, name, here[name], r.stateOf(copy))
			}
			r.failTopic(&work{Name: name}, err)
			continue
		}
		r.Topics = append(r.Topics, one)
	}
	if err := cmp.Or(ctx.Err(), r.fitConfigs(ctx)); err != nil {
		return err
	}
	r.noteTranslations(translated)
	r.warnOfLowEpochs(copies)
	r.warnOfHiddenOffsetsTopic(ctx)
	if err := r.planSchemaIDs(ctx); err != nil {
		return err
	}
	return r.planACLs(ctx)
}

func namesOf(logs map[string]*log) []string { return slices.Sorted(maps.Keys(logs)) }

// matchTopic returns the work for a topic unless its metadata rules out a copy. A log is nil where the
// cluster lacks the topic.
func (r *run) matchTopic(source, copy *log, there, here topicConfigs) (*work, error) {
	var known *stateValue
	if copy != nil {
		known = r.stateOf(copy)
	}
	switch err := source.check(0); {
	case there.Effective[restorePending] != "" || here.Effective[restorePending] != "":
		return nil, errors.New("a restore is still loading its records")
	case here.checkPhase() != nil:
		return nil, here.checkPhase()
	case err != nil:
		return nil, err
	case copy != nil && copy.err != nil:
		return nil, copy.err
	case there.err != nil && r.wants(configsPart):
		return nil, fmt.Errorf("%s, configs: %w", r.from.role, there.err)
	case here.err != nil:
		return nil, fmt.Errorf("%s, configs: %w", r.to.role, here.err)
	case known != nil && known.SourceID != "" && known.SourceID != source.id &&
		slices.ContainsFunc(copy.spans, func(s span) bool { return s.end > 0 }):
		return nil, errors.New("the source has deleted the topic and created it again: " + importAgain)
	}
	one, err := workOn(source, copy)
	if err != nil {
		return nil, err
	}
	if one.source, one.found, one.own = there, here.Own, withoutSwap(here.Own, known); known != nil {
		one.imported = rules.Merged(known.Configs)
	}
	return one, nil
}

// planTopic checks the records of an existing copy, and decides on replicas and configs.
func (r *run) planTopic(ctx context.Context, one *work, copy *log) error {
	if copy == nil {
		one.Replicas = cmp.Or(r.command.Replicas, min(one.Replicas, r.nodes))
	} else if err := r.recognize(ctx, one, copy, r.stateOf(copy)); err != nil {
		return err
	} else if err := r.checkStart(ctx, one, copy); err != nil {
		return err
	}
	if !r.wants(configsPart) {
		return r.checkRetention(ctx, one)
	}
	if r.copyCompacts(one) && !one.mayCompact() { // The copy may have lost records that the source now keeps.
		for i := range one.parts {
			one.parts[i].compared = 0
		}
	}
	one.Configs = r.wantedConfigs(one)
	return nil
}

// copyCompacts reports whether the copy was a compacted topic before this import.
func (r *run) copyCompacts(one *work) bool {
	return one.State != isNew && isCompacted(rules.Merged(r.defaults, one.own))
}

// fitConfigs leaves out the configs that the new cluster does not take, and the topics that need them.
func (r *run) fitConfigs(ctx context.Context) (err error) {
	if !r.wants(configsPart) {
		return nil
	}
	configs := map[string]map[string]string{}
	for _, one := range r.Topics {
		configs[one.Name] = one.Configs
	}
	r.ConfigsLeftOut, err = r.to.dropUnsupported(ctx, configs)
	for _, out := range r.ConfigsLeftOut {
		for _, one := range r.Topics {
			if rules.DecidesRecords(out.Key) && slices.Contains(out.Topics, one.Name) {
				r.failTopic(one, fmt.Errorf("the new cluster does not take %s=%s: %s", out.Key, out.Value, out.Reason))
			}
		}
	}
	r.Topics = r.active()
	return err
}

// estimate takes note of the sizes of the source's partitions, which lack what is only in tiered storage.
func (w *work) estimate(source *log, sizes map[topicPartition]int64) {
	total := int64(0)
	for i := range w.parts {
		size, known := sizes[topicPartition{w.Name, int32(i)}]
		if !known {
			return
		}
		if total += size; w.source.Effective[tiered] != "true" {
			w.parts[i].size = &size
		}
	}
	w.Bytes = new(portion(total, w.Records, source.records()))
}

// records returns how many offsets there are.
func (l *log) records() int64 {
	sum := int64(0)
	for _, one := range l.spans {
		sum += int64(max(one.stable-one.start, 0))
	}
	return sum
}

// portion returns how much of a size some of the records have.
func portion(size, some, all int64) int64 {
	if all <= 0 {
		return 0
	}
	return int64(float64(size) * min(float64(some)/float64(all), 1))
}

// show prints the plan.
func (r *run) show(s *session.Session) error {
	table := s.Table("TOPIC", "PARTITIONS", "REPLICAS", s.Wording("TO COPY", "RECORDS TO COPY"),
		s.Wording("SIZE", "SIZE/REPLICA"), "STATE")
	for _, one := range r.Topics {
		size := "-"
		if one.Bytes != nil {
			size = "~ " + show.Bytes(*one.Bytes)
		}
		left := show.Right(s.CountAtMost(one.Records))
		table.Row(one.Name, one.Partitions, one.Replicas, left, show.Right(size), one.State)
	}
	if err := table.End(); err != nil {
		return err
	}
	for _, one := range r.ConfigsLeftOut {
		s.Note("The new cluster does not take %s=%s (%s): %s will be without it.", one.Key, one.Value, one.Reason,
			few(one.Topics))
	}
	for _, note := range r.Notes {
		s.Note("%s", note)
	}
	for _, problem := range r.Problems {
		s.Note("Not copied: %s.", problem)
	}
	for _, one := range describeACLs(r.acls.Remove) {
		s.Note("The source has revoked the ACL %q: it will be removed.", one)
	}
	for _, one := range describeACLs(r.acls.Filtered) {
		s.Note("The ACL %q is for topics that are not copied: it is left out.", one)
	}
	for _, problem := range r.acls.Problems() {
		s.Note("The import will be incomplete: %v.", problem)
	}
	if slices.ContainsFunc(r.acls.Add, rules.ACL.NamesGroup) {
		s.Note("Some ACLs name groups, whose members are not copied: see role add.")
	}
	for _, one := range describeACLs(r.acls.Foreign) {
		s.Note("Only the new cluster has the ACL %q: it stays.", one)
	}
	return nil
}

// few names some of many topics.
func few(topics []string) string { return spelling.List(topics, ", ", 3) }
