package measure

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// adminTimeout bounds the creation and deletion of the topic, which continue after an interrupt.
const adminTimeout = 15 * time.Second

// benchTopic is the topic that a measurement uses.
type benchTopic struct {
	name       string
	partitions int32
	replicas   int16
	remove     func() error
}

// open creates a temporary topic with a random name, or uses the given topic, which is never deleted.
func open(s *session.Session, given string, partitions int32, replicas int16) (*benchTopic, error) {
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
		return &benchTopic{
			name: given, partitions: int32(len(found[given].Partitions)),
			replicas: int16(found[given].Partitions.NumReplicas()), remove: func() error { return nil },
		}, nil
	}
	name := "chronik-measure-" + strings.ToLower(rand.Text()[:8])
	hour := "3600000" // Retention limits the data that a killed command leaves behind.
	settings := map[string]*string{"retention.ms": &hour}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context), adminTimeout)
	defer cancel() // An interrupt does not cancel the creation, whose result the cleanup needs.
	made, err := admin.CreateTopic(ctx, partitions, replicas, settings, name)
	if err != nil {
		if errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.ClusterAuthorizationFailed) {
			return nil, fmt.Errorf("make a topic to measure with: %w (--topic takes one that exists)", err)
		}
		return nil, fmt.Errorf("make a topic to measure with: %w", ops.Refused(err, made.ErrMessage))
	}
	if made.NumPartitions < 1 { // the cluster says it only to those who may see configs
		made.NumPartitions = partitions
	}
	return &benchTopic{name, made.NumPartitions, made.ReplicationFactor, func() error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context), adminTimeout)
		defer cancel()
		if _, err := admin.DeleteTopic(ctx, name); err != nil {
			return fmt.Errorf("topic %s is still there; chronik-server topic delete removes it: %w", name, err)
		}
		return nil
	}}, nil
}

// end deletes a temporary topic and joins any failure with err. After an interrupt, such a failure replaces
// err.
func (w *benchTopic) end(s *session.Session, err error) error {
	left := w.remove()
	if left != nil && s.Interrupted(err) {
		return left
	}
	return errors.Join(err, left)
}
