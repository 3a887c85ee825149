package slogbridge

import "github.com/rs/zerolog"

// Level returns the lowest level that log writes at present. Unlike GetLevel, it knows the global level and
// the level of a slog handler. log must not be a result of Sample.
func Level(log zerolog.Logger) zerolog.Level {
	for level := zerolog.TraceLevel; level <= zerolog.ErrorLevel; level++ {
		if log.WithLevel(level).Enabled() {
			return level
		}
	}
	return max(log.GetLevel(), zerolog.GlobalLevel(), zerolog.FatalLevel)
}

// Sample is like log.Sample, but does not build or count the events that a slog handler has disabled.
func Sample(log zerolog.Logger, sampler zerolog.Sampler) zerolog.Logger {
	return log.Sample(&chainedSampler{log, sampler})
}

type chainedSampler struct {
	log  zerolog.Logger
	next zerolog.Sampler
}

// Sample implements zerolog.Sampler.
func (s *chainedSampler) Sample(level zerolog.Level) bool {
	return s.log.WithLevel(level).Enabled() && s.next.Sample(level)
}
