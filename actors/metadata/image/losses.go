package image

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// LossBroker is the broker id under whose dynamic configs the reports of loss are stored, each with its id as
// the name.
const LossBroker = PolicyBroker - 1

// Setting one of these configs of LossBroker changes the reports.
const (
	LossReport      = "report"      // adds a report with this text
	LossAcknowledge = "acknowledge" // removes the reports up to this id
)

// UncleanReason is the reason of a forced reconfiguration that may lose acknowledged records. It is no Reason
// of a move.
const UncleanReason = 255

const (
	maxLosses         = 100
	maxLostPartitions = 20        // that one sentence of a report names with their topic
	lossesOmitted     = "omitted" // the config that counts the reports beyond maxLosses
)

// Loss reports that acknowledged records or metadata are gone, or may be.
type Loss struct {
	ID   uint64 `json:"id"` // the version of the metadata that has added it
	Text string `json:"text"`
}

// Losses returns the reports that nobody has acknowledged, the oldest first, and the number of older ones
// that have made room for them.
func Losses(i *Image) (losses []Loss, omitted int) {
	stored := i.brokerConfigs[LossBroker]
	for name, text := range stored {
		if id, err := strconv.ParseUint(name, 10, 64); err == nil {
			losses = append(losses, Loss{id, text})
		}
	}
	slices.SortFunc(losses, func(a, b Loss) int { return cmp.Compare(a.ID, b.ID) })
	omitted, _ = strconv.Atoi(stored[lossesOmitted]) // Without the config it is 0.
	return losses, omitted
}

// LossCommand returns the command that sets LossReport or LossAcknowledge.
func LossCommand(name, value string) *metadatapb.Command {
	return &metadatapb.Command{Kind: &metadatapb.Command_AlterConfig{AlterConfig: &metadatapb.AlterConfig{
		Resource: metadatapb.Resource_RESOURCE_BROKER, Name: strconv.Itoa(int(LossBroker)),
		Set: map[string]string{name: value},
	}}}
}

// alterLosses replaces a report that has the same text, so that a repeated request adds only one, and an
// acknowledgement of the earlier report does not cover a new loss.
func (i *Image) alterLosses(set map[string]string) {
	losses, omitted := Losses(i)
	through, _ := strconv.ParseUint(set[LossAcknowledge], 10, 64) // 0 acknowledges nothing.
	if len(losses) > 0 && losses[0].ID <= through {
		omitted = 0
	}
	text := set[LossReport]
	losses = slices.DeleteFunc(losses, func(loss Loss) bool { return loss.ID <= through || loss.Text == text })
	if text != "" {
		losses = append(losses, Loss{i.version, text})
	}
	if len(losses) == 0 {
		i.brokerConfigs = without(i.brokerConfigs, LossBroker)
		return
	}
	excess := max(len(losses)-maxLosses, 0)
	stored := Configs{lossesOmitted: strconv.Itoa(omitted + excess)}
	for _, loss := range losses[excess:] {
		stored[strconv.FormatUint(loss.ID, 10)] = loss.Text
	}
	i.brokerConfigs = with(i.brokerConfigs, LossBroker, stored)
}

// reportUnclean adds one report for the unclean recoveries of a command, if it has any.
func (i *Image) reportUnclean(topic string, c *metadatapb.ReassignPartitions) {
	byOutcome, occasion := map[string][]int32{}, "in the forced removal of a node, "
	for _, p := range c.GetPartitions() {
		if p.GetReason() != UncleanReason || !p.GetSuccession().GetFound() {
			continue
		}
		if lost := ReplicaID(p.GetSuccession().GetGivenUp()); lost != 0 {
			occasion = fmt.Sprintf("when a disk of node %d was given up, ", lost.Broker())
		}
		outcome := "lost all records"
		if seeds := idsFrom(p.GetSuccession().GetHeirs()); len(seeds) > 0 {
			outcome = fmt.Sprintf("kept only the records on node %d", seeds[0].Broker())
		}
		if p.GetSuccession().GetSalvaged() {
			if occasion = "after a salvage, "; len(p.GetSuccession().GetHeirs()) > 0 {
				outcome += " and may lack recent ones"
			}
			if p.GetSuccession().GetSkips() {
				outcome += ", whose offsets are skipped"
			}
		}
		byOutcome[outcome] = append(byOutcome[outcome], p.GetPartition())
	}
	var clauses []string
	for _, outcome := range slices.Sorted(maps.Keys(byOutcome)) {
		clauses = append(clauses, i.namePartitions(topic, byOutcome[outcome])+" "+outcome)
	}
	if len(clauses) > 0 {
		i.alterLosses(Configs{LossReport: occasion + strings.Join(clauses, ", and ")})
	}
}

// namePartitions gives only the numbers of those beyond maxLostPartitions. Earlier formats just count them.
func (i *Image) namePartitions(topic string, partitions []int32) string {
	var names, numbers []string
	for at, partition := range partitions {
		if at < maxLostPartitions {
			names = append(names, fmt.Sprintf("%s-%d", topic, partition))
		} else {
			numbers = append(numbers, fmt.Sprint(partition))
		}
	}
	text := strings.Join(names, ", ")
	if len(numbers) > 0 {
		if text += fmt.Sprintf(" and %d more", len(numbers)); i.format >= SalvageFormat {
			text += " (" + strings.Join(numbers, ", ") + ")"
		}
	}
	return text
}
