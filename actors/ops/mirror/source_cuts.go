package mirror

import (
	"context"
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/ops/mirror/operation"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/raftactor/link"
)

// This file takes the cuts that a standby of this cluster asks for, with the code of backups.

const (
	cutTimeout = 20 * time.Second
	// maxCutTasks bounds the cuts and the steps for other nodes that are under way.
	maxCutTasks = 256
)

// cutTaskEnded comes from a background task, which has answered unless it has an error.
type cutTaskEnded struct {
	request kit.Request
	err     error
}

// Refuse passes the error on even though the actor has stopped.
func (m cutTaskEnded) Refuse(error) {
	if m.err != nil {
		m.request.Refuse(m.err)
	}
}

var errNoCuts = errors.New("the source takes cuts as soon as all of its nodes run this version")

func (a *Actor) runCutTask(c *kit.Context, request kit.Request, limit time.Duration,
	work func(context.Context) error,
) {
	if a.cutTasks.Load() >= maxCutTasks {
		request.Refuse(errBusy)
		return
	}
	a.cutTasks.Add(1)
	a.tasks.Go(c, func(ctx context.Context) error {
		defer a.cutTasks.Add(-1)
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return work(ctx)
	}, func(err error) any { return cutTaskEnded{request, err} })
}

func (a *Actor) onTake(c *kit.Context, m cuts.Take) {
	if !a.options.TakesCuts {
		m.Refuse(errNoCuts)
		return
	}
	links := a.options.Links
	standby := &jobs.Standby{
		Env: a.local.Env, Chunks: a.chunks, Selects: rules.Select(m.Topics, m.Except).Selects,
		Call: func(ctx context.Context, node int32, r chunks.Request, limit time.Duration,
		) (chunks.Response, error) {
			answer, err := operation.Method.Within(limit).Call(ctx, links, node, operation.Call{Cut: &r})
			return answer.Cut, err
		},
	}
	take := standby.TakeCut
	if m.Compaction {
		take = standby.DescribeCompaction
	}
	a.runCutTask(c, m, cutTimeout, func(ctx context.Context) error {
		cut, err := take(ctx)
		if err == nil {
			m.ReplyTo.Tell(cuts.Response{Cut: cut})
		}
		return err
	})
}

// serveCutStep answers the node that takes a cut.
func (a *Actor) serveCutStep(c *kit.Context, m link.Incoming, step chunks.Request) {
	leader := a.chunks
	a.runCutTask(c, m, m.Timeout, func(ctx context.Context) error {
		response, err := leader.Serve(ctx, step)
		if err == nil {
			operation.Method.Answer(m, operation.Answer{Cut: response}, nil)
		}
		return err
	})
}
