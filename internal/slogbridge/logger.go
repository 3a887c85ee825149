package slogbridge

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"strconv"
	"time"

	"github.com/rs/zerolog"
)

// Logger returns a logger that passes each event to log as a record with the same level and message. Fields
// become attributes in the same order; errors arrive as strings and durations as milliseconds. The handler is
// asked before an event is built, so a disabled level allocates nothing, and a slog.LevelVar may change at
// any time. If log is nil, the logger logs nothing.
func Logger(log *slog.Logger) zerolog.Logger {
	if log == nil {
		return zerolog.Nop()
	}
	b := bridge{log.Handler()}
	return zerolog.New(b).Sample(b)
}

// bridge is both the writer and the sampler of a logger. The sampler is the only place where zerolog asks
// before it builds an event.
type bridge struct{ handler slog.Handler }

// Sample implements zerolog.Sampler.
func (b bridge) Sample(level zerolog.Level) bool {
	return b.handler.Enabled(context.Background(), slogLevel(level))
}

// Write implements io.Writer.
func (b bridge) Write(event []byte) (int, error) { return b.WriteLevel(zerolog.NoLevel, event) }

// WriteLevel implements zerolog.LevelWriter.
func (b bridge) WriteLevel(level zerolog.Level, event []byte) (int, error) {
	if !b.Sample(level) { // A derived logger may have replaced the sampler.
		return len(event), nil
	}
	record := slog.NewRecord(time.Now(), slogLevel(level), "", 0)
	attrs, err := decodeObject(event)
	if err != nil {
		record.Message = string(bytes.TrimSpace(event))
	}
	// zerolog writes the level first and the message last. Other fields may have the same names.
	if len(attrs) > 0 && level != zerolog.NoLevel && attrs[0].Key == zerolog.LevelFieldName {
		attrs = attrs[1:]
	}
	if last := len(attrs) - 1; last >= 0 && attrs[last].Key == zerolog.MessageFieldName {
		record.Message, attrs = attrs[last].Value.String(), attrs[:last]
	}
	record.AddAttrs(attrs...)
	return len(event), b.handler.Handle(context.Background(), record)
}

func slogLevel(level zerolog.Level) slog.Level {
	switch level {
	case zerolog.TraceLevel:
		return slog.LevelDebug - 4
	case zerolog.DebugLevel:
		return slog.LevelDebug
	case zerolog.WarnLevel:
		return slog.LevelWarn
	case zerolog.ErrorLevel, zerolog.FatalLevel, zerolog.PanicLevel:
		return slog.LevelError
	}
	return slog.LevelInfo
}

// decodeObject returns the members of a JSON object in their order.
func decodeObject(object []byte) ([]slog.Attr, error) {
	decoder := json.NewDecoder(bytes.NewReader(object))
	if _, err := decoder.Token(); err != nil {
		return nil, err
	}
	var attrs []slog.Attr
	for decoder.More() {
		token, err := decoder.Token()
		if err != nil {
			return nil, err
		}
		var raw json.RawMessage
		if err := decoder.Decode(&raw); err != nil {
			return nil, err
		}
		value, err := decodeValue(raw)
		if err != nil {
			return nil, err
		}
		key, _ := token.(string) // The keys of an object are always strings.
		attrs = append(attrs, slog.Attr{Key: key, Value: value})
	}
	return attrs, nil
}

// decodeValue turns an object into a group, and keeps all digits of integers.
func decodeValue(raw json.RawMessage) (slog.Value, error) {
	if raw[0] == '{' {
		attrs, err := decodeObject(raw)
		return slog.GroupValue(attrs...), err
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	var value any
	err := decoder.Decode(&value)
	number, isNumber := value.(json.Number)
	if !isNumber {
		return slog.AnyValue(value), err
	}
	if n, err := number.Int64(); err == nil {
		return slog.Int64Value(n), nil
	}
	if n, err := strconv.ParseUint(number.String(), 10, 64); err == nil {
		return slog.Uint64Value(n), nil
	}
	n, err := number.Float64()
	return slog.Float64Value(n), err
}
