package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"
)

// StopQuery holds the parameters of GET /admin/can-stop.
type StopQuery struct {
	// Wait is how long the caller keeps asking in all. If it is not 0, the node takes a turn to stop.
	Wait time.Duration
	// Delay is how long the caller pauses before it stops the node. It is at most maxStopDelay.
	Delay time.Duration
}

const (
	// maxStopDelay bounds the time for which one request makes other nodes wait.
	maxStopDelay = 10 * time.Minute
	// maxRemoteStopDelay is the bound for other machines. The route needs no login, so that may be anybody.
	maxRemoteStopDelay = 10 * time.Second
	// stopAnswerTime bounds the wait of one request for the other nodes.
	stopAnswerTime = time.Second
)

func canStop(o *Options, w http.ResponseWriter, r *http.Request) {
	wait, waitErr := optionalDuration(r.URL.Query(), "wait")
	delay, delayErr := optionalDuration(r.URL.Query(), "delay")
	if err := errors.Join(waitErr, delayErr); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if WhyNotLocal(r) != "" {
		delay = min(delay, maxRemoteStopDelay)
	}
	if o.CanStop != nil {
		ctx, cancel := context.WithTimeout(r.Context(), stopAnswerTime)
		defer cancel()
		if err := o.CanStop(ctx, StopQuery{Wait: wait, Delay: min(delay, maxStopDelay)}); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
	}
	fmt.Fprintln(w, "ok")
}

func optionalDuration(parameters url.Values, name string) (time.Duration, error) {
	if !parameters.Has(name) {
		return 0, nil
	}
	value, err := time.ParseDuration(parameters.Get(name))
	if err != nil || value < 0 {
		return 0, fmt.Errorf("%s=%q is not a time such as 30s", name, parameters.Get(name))
	}
	return value, nil
}
