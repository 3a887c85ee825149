package measure

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// changeTime is for making or removing the topic of a command that was ended.
const changeTime = 15 * time.Second

// workbench is the topic that is measured with.
type workbench struct {
	name       string
	partitions int32
	copies     int16
	remove     func() error
}

// open makes a topic with a name that nobody else has, or takes the one that was given and leaves it there.
func open(s *session.Session, given string, partitions int32, copies int16) (*workbench, error) {
	admin, err := s.Admin()
	if err != nil {
		return nil, err
	}
	if given != "" {
		found, err := admin.ListTopics(s.Context, given)
		if err != nil {
			return nil, err
		}
		if topic := found[given]; topic.Err != nil {
			return nil, fmt.Errorf("topic %q: %w", given, topic.Err)
		}
		return &workbench{
			name: given, partitions: int32(len(found[given].Partitions)),
			copies: int16(found[given].Partitions.NumReplicas()), remove: func() error { return nil },
		}, nil
	}
	name := "chronik-measure-" + strings.ToLower(rand.Text()[:8])
	hour := "3600000" // what a killed command leaves behind is small after that
	settings := map[string]*string{"retention.ms": &hour}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context), changeTime)
	defer cancel() // whoever ends the command meanwhile: only a topic that is known to be there can be removed
	made, err := admin.CreateTopic(ctx, partitions, copies, settings, name)
	if err != nil {
		if errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.ClusterAuthorizationFailed) {
			return nil, fmt.Errorf("make a topic to measure with: %w (--topic takes one that exists)", err)
		}
		return nil, fmt.Errorf("make a topic to measure with: %w", ops.Refused(err, made.ErrMessage))
	}
	if made.NumPartitions < 1 { // the cluster says it only to those who may see configs
		made.NumPartitions = partitions
	}
	return &workbench{name, made.NumPartitions, made.ReplicationFactor, func() error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context), changeTime)
		defer cancel()
		return remove(ctx, admin, name)
	}}, nil
}

// end removes the topic and joins its errors with the one before. Who has ended the command hears of a topic
// that is left, and of nothing else.
func (w *workbench) end(s *session.Session, err error) error {
	left := w.remove()
	if left != nil && s.Interrupted(err) {
		return left
	}
	return errors.Join(err, left)
}

func remove(ctx context.Context, admin *kadm.Client, name string) error {
	if _, err := admin.DeleteTopic(ctx, name); err != nil {
		return fmt.Errorf("topic %s is still there; chronik-server topic delete removes it: %w", name, err)
	}
	return nil
}
