package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// errOlderNode refuses a new cluster in which clients that keep running through the move would lose records.
var errOlderNode = errors.New("the new cluster is no Chronik, runs an older version, or has a node that " +
	"has yet to join. It would reuse the producer ids and leader epochs of the source, or keep too few " +
	"replicas. Nothing was copied")

// checkCopies makes sure that the cluster can create a topic as a copy, and hold it. All its nodes then also
// give out producer ids that no other cluster has.
func (c *cluster) checkCopies(ctx context.Context) error {
	name, configs := trialName(), map[string]*string{
		kafkaconfig.CopyOf: new(kafkaconfig.Original{}.String()), image.CopyConfig: &importing,
	}
	answers, err := c.admin.ValidateCreateTopics(ctx, 1, 1, configs, name)
	switch err = cmp.Or(err, ops.Refused(answers[name].Err, answers[name].ErrMessage)); {
	case errors.Is(err, kerr.InvalidConfig):
		return errOlderNode
	case errors.Is(err, kerr.ClusterAuthorizationFailed):
		return errClusterAction(err)
	case err != nil:
		return fmt.Errorf("%s: %w", c.role, err)
	}
	return nil
}

// warnOfLowEpochs names the copies whose leader epochs are not safely above those of the source. An older
// version or the operator has created such a topic. It also names the copies of copies, since a partition
// knows only its last fork offset.
func (r *run) warnOfLowEpochs(copies map[string]*log) {
	var names, recopied []string
	for _, topic := range r.Topics {
		if topic.original.Epoch > image.MinBaseTerm {
			recopied = append(recopied, topic.Name)
		}
		if copy := copies[topic.Name]; copy != nil && copy.original.Epoch < topic.original.Epoch+image.CopyGap {
			names = append(names, topic.Name)
		}
	}
	if len(names) > 0 {
		r.warn("the leader epochs of %s overlap with those of the source, so consumers that keep running through "+
			"the move may skip or repeat records. Restart them, or delete the copy and import again.", few(names))
	}
	if len(recopied) > 0 {
		r.warn("the source has itself restored or copied %s. Restart the consumers that have read nothing since "+
			"then, which may otherwise skip records.", few(recopied))
	}
}
