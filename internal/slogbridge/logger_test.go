package slogbridge

import (
	"errors"
	"log/slog"
	"math"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

func recorded(level slog.Leveler) (zerolog.Logger, *strings.Builder) {
	var out strings.Builder
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	return Logger(slog.New(slog.NewJSONHandler(&out, &slog.HandlerOptions{Level: level, ReplaceAttr: withoutTime}))), &out
}

func TestFieldsBecomeAttributes(t *testing.T) {
	log, out := recorded(slog.LevelInfo)
	log = log.With().Int("node", -1).Logger()
	log.Warn().Uint64("id", math.MaxUint64).Float64("share", 0.5).Bool("ok", true).Ints64("at", []int64{math.MaxInt64}).
		Dict("peer", zerolog.Dict().Str("z", "a\n").Int("a", 2)).Str("message", "m").Int("level", 3).
		Err(errors.New("no")).Msg("it failed")
	want := `{"level":"WARN","msg":"it failed","node":-1,"id":18446744073709551615,"share":0.5,"ok":true,` +
		`"at":[9223372036854775807],"peer":{"z":"a\n","a":2},"message":"m","level":3,"error":"no"}` + "\n"
	if out.String() != want {
		t.Errorf("got  %swant %s", out, want)
	}
}

func TestAnEventThatIsNoJSONIsNotLost(t *testing.T) {
	log, out := recorded(slog.LevelInfo)
	log.Error().RawJSON("raw", []byte("{")).Msg("kept")
	if got := out.String(); !strings.Contains(got, "kept") || !strings.Contains(got, "ERROR") {
		t.Errorf("got %s", got)
	}
}

func TestTheHandlerDecidesTheLevel(t *testing.T) {
	var level slog.LevelVar
	log, out := recorded(&level)
	if log.Debug() != nil || testing.AllocsPerRun(10, func() { log.Debug().Int("n", 1).Msg("hidden") }) > 0 {
		t.Error("an event of a disabled level is built")
	}
	unsampled := log.Sample(nil)
	unsampled.Debug().Msg("hidden")
	level.Set(slog.LevelDebug)
	log.Debug().Msg("shown")
	if want := `{"level":"DEBUG","msg":"shown"}` + "\n"; out.String() != want {
		t.Errorf("got %swant %s", out, want)
	}
}

func TestLevelAndSampleFollowTheHandler(t *testing.T) {
	log, out := recorded(slog.LevelWarn)
	if got := Level(log); got != zerolog.WarnLevel {
		t.Errorf("got level %v", got)
	}
	sampled := Sample(log, &zerolog.BasicSampler{N: 2})
	if sampled.Info() != nil {
		t.Error("an event of a disabled level is built")
	}
	sampled.Warn().Msg("first")
	sampled.Warn().Msg("second")
	if want := `{"level":"WARN","msg":"first"}` + "\n"; out.String() != want {
		t.Errorf("got %swant %s", out, want)
	}
}
