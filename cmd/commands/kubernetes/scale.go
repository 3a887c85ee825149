package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/link"
)

type scaleCommand struct {
	Replicas int32         `arg:"" name:"replicas" help:"Number of pods that the StatefulSet is going to have."`
	Wait     time.Duration `name:"wait" placeholder:"TIME" default:"30s" help:"How long to try while no node with a controller answers (default 30s). A drain is awaited without a limit."`
}

const askEvery = 500 * time.Millisecond

// Run returns nil when the StatefulSet may get its new size. It reads the configuration of the running
// release, whose [[peers]] are the pods so far. The cluster stores all progress, so the command can be
// interrupted, and repeated with the same number or another one.
func (s *scaleCommand) Run(ctx context.Context, pod Pod) error {
	if s.Replicas < 1 || s.Replicas > discovery.MaxPods {
		return fmt.Errorf("replicas is %d, and has to be between 1 and %d", s.Replicas, discovery.MaxPods)
	}
	settings, err := pod.Settings()
	if errors.Is(err, fs.ErrNotExist) { // Argo CD runs the hook before an installation, too.
		fmt.Fprintln(pod.Out, "the release has no configuration yet, so there is no cluster to scale")
		return nil
	}
	if err == nil {
		err = s.scale(ctx, &settings, pod.Out)
	}
	switch {
	case err == nil:
		fmt.Fprintf(pod.Out, "the cluster is ready for %d pods\n", s.Replicas)
	case ctx.Err() == nil && len(settings.Peers) == int(s.Replicas):
		// This upgrade or rollback may be the one that repairs the cluster or its configuration.
		fmt.Fprintf(pod.Out, "the number of pods stays %d; the nodes could not be checked: %v\n", s.Replicas, err)
	default:
		return fmt.Errorf("cannot scale to %d pods: %w", s.Replicas, err)
	}
	return nil
}

// scale asks one of the pods that stay, and turns to the next one when it gets no answer.
func (s *scaleCommand) scale(ctx context.Context, settings *config.Config, out io.Writer) error {
	staying := settings.Peers[:min(len(settings.Peers), int(s.Replicas))]
	if len(staying) == 0 {
		return errors.New("the configuration has no [[peers]]")
	}
	client, err := newPeerClient(settings, link.Hello{State: link.Fresh})
	if err != nil {
		return err
	}
	answered, printed := time.Now(), ""
	for turn := 0; ; {
		address := staying[turn%len(staying)].Raft
		switch response := client.ask(ctx, address, discovery.Request{Scale: s.Replicas}); response.Outcome {
		case discovery.Scaled:
			return nil
		case discovery.Refused:
			return errors.New(response.Reason)
		case discovery.Scaling:
			if answered = time.Now(); response.Reason != printed {
				printed = response.Reason
				fmt.Fprintln(out, printed)
			}
		default:
			if turn++; time.Since(answered) >= s.Wait {
				return fmt.Errorf("%s: %s. The cluster needs a quorum, and has to run with this chart and these "+
					"Secrets already: change replicas in an upgrade of its own", address, response.Reason)
			}
		}
		if backoff.Sleep(ctx, askEvery) != nil {
			return errors.New("interrupted; drains that have begun continue")
		}
	}
}
