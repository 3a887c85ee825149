package profiles

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"runtime/pprof"
	"time"

	"github.com/google/pprof/profile"

	"github.com/chronik-go/chronik/internal/backoff"
)

// serveDelta serves the change of a profile during the time in the parameter seconds.
func serveDelta(w http.ResponseWriter, r *http.Request, source *pprof.Profile) {
	length := seconds(float64(number(r, "seconds")))
	if length == 0 || number(r, "debug") != 0 {
		refuse(w, http.StatusBadRequest, "seconds must be a positive integer, and cannot be combined with debug")
		return
	}
	extendDeadline(w, r, length)
	delta, err := changeOf(r.Context(), source, length)
	if err != nil {
		refuse(w, http.StatusInternalServerError, fmt.Sprintf("cannot compare two profiles: %v", err))
		return
	}
	setDownload(w, source.Name()+"-delta")
	_ = delta.Write(w) // fails only when the client has gone
}

func changeOf(ctx context.Context, source *pprof.Profile, length time.Duration) (*profile.Profile, error) {
	before, err := snapshot(source)
	if err != nil {
		return nil, err
	}
	if err := backoff.Sleep(ctx, length); err != nil {
		return nil, err
	}
	after, err := snapshot(source)
	if err != nil {
		return nil, err
	}
	before.Scale(-1)
	delta, err := profile.Merge([]*profile.Profile{after, before})
	if err != nil {
		return nil, err
	}
	delta.TimeNanos, delta.DurationNanos = after.TimeNanos, after.TimeNanos-before.TimeNanos
	return delta, nil
}

func snapshot(source *pprof.Profile) (*profile.Profile, error) {
	var encoded bytes.Buffer
	if err := source.WriteTo(&encoded, 0); err != nil {
		return nil, err
	}
	return profile.Parse(&encoded)
}
