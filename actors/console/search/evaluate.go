package search

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/jq"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

// recordLimits bound the jq expressions of a query for one record.
var recordLimits = jq.Limits{Bytes: 32 << 20, Time: 500 * time.Millisecond}

var errNoDecoder = errors.New("it names a schema, and the leader does not use the same schema registry")

// CompileExpressions compiles Query.Where and Query.Columns. The program is nil if both are empty. It calls
// pause often while it evaluates, unless that is nil.
func CompileExpressions(query *Query, pause func()) (*jq.Program, error) {
	options := jq.Options{Limits: recordLimits, Pause: pause}
	if query.Where != "" {
		options.Conditions = []string{query.Where}
	}
	if query.Columns != "" {
		options.Columns = []string{query.Columns}
	}
	return jq.Compile(options)
}

// examine returns the Hit for a record that passes the filter and the condition. It adds one to unevaluated
// if the condition has failed, and stores that count in the Hit.
func (s *step) examine(record *kgo.Record, unevaluated *int64) (hit Hit, matches bool) {
	if s.omitted > 0 && (s.program != nil || !s.query.Filter.Any()) {
		s.noteUnevaluated(record, unevaluated, errOmitted)
		return hit, false
	}
	if !s.matches(record) {
		return hit, false
	}
	var cells []jq.Cell
	if s.program != nil {
		key := s.decodeIf(s.program.ReadsKey(), serde.KeyOf(record))
		value := s.decodeIf(s.program.ReadsValue(), serde.ValueOf(record))
		var err error
		matches, cells, err = s.program.Evaluate(record, key, value)
		s.cpuThrottle.maybePause()
		if err != nil {
			s.noteUnevaluated(record, unevaluated, err)
		}
		if !matches {
			return hit, false
		}
	}
	hit = s.keep(record)
	if hit.Unevaluated = *unevaluated; s.omitted > 0 {
		hit.Value = Bytes{Data: []byte{}, Size: s.omitted, Omitted: true}
		hit.Key.Omitted = record.Key != nil
	}
	for _, cell := range cells {
		hit.Cells = append(hit.Cells, s.keepCell(cell))
	}
	return hit, true
}

var errOmitted = errors.New("the record is too large for the memory of this node")

func (s *step) noteUnevaluated(record *kgo.Record, count *int64, cause error) {
	if *count++; s.unevaluated == nil {
		s.unevaluated = &Undecoded{Partition: record.Partition, Offset: record.Offset, Problem: problemOf(cause)}
	}
}

func (s *step) decodeIf(needed bool, field serde.Field) jq.Decoded {
	if !needed {
		return jq.Decoded{}
	}
	if s.decoder != nil {
		decoded, err := s.decoder(field)
		return jq.Decoded{JSON: decoded.JSON, Err: err, Unquote: decoded.Unquote}
	}
	if frame, err := field.Frame(); err == nil && !serde.MayBeNumber(frame) {
		return jq.Decoded{Err: errNoDecoder}
	}
	return jq.Decoded{}
}

// keepCell copies a cell, truncated to Query.Cut.
func (s *step) keepCell(cell jq.Cell) (kept Cell) {
	switch {
	case cell.Err != nil:
		kept.Problem = problemOf(cell.Err)
	case !cell.IsNull():
		text := cell.Text[:min(len(cell.Text), s.query.Cut)]
		kept.Text = Bytes{Data: append([]byte{}, text...), Size: len(cell.Text)}
	}
	s.kept += headerBytes + len(kept.Problem) + len(kept.Text.Data)
	return kept
}
