//go:build linux

package main

import (
	"compress/gzip"
	"fmt"
	"io"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// timeByKind reads a CPU profile and returns the CPU time for each value of the label "actor", which package
// kit sets. The key "" has the unlabelled time. It decodes six fields of pprof's profile.proto by hand, so
// that github.com/google/pprof does not become a dependency of the broker's module.
func timeByKind(profile io.Reader) (map[string]time.Duration, error) {
	plain, err := gzip.NewReader(profile)
	if err != nil {
		return nil, fmt.Errorf("profile: %w", err)
	}
	text, err := io.ReadAll(plain)
	if err != nil {
		return nil, fmt.Errorf("profile: %w", err)
	}
	whole, err := parse(text)
	if err != nil {
		return nil, err
	}
	const samples, stringTable = 2, 6
	times := map[string]time.Duration{}
	for _, text := range whole.parts[samples] {
		sample, err := parse(text)
		if err != nil {
			return nil, err
		}
		const values, labels = 2, 3
		count := sample.numbers[values] // how often it was seen, and the nanoseconds that this stands for
		if len(count) != 2 {
			return nil, fmt.Errorf("profile: got %d values in a sample, want 2", len(count))
		}
		kind, err := actorOf(sample.parts[labels], whole.parts[stringTable])
		if err != nil {
			return nil, err
		}
		times[kind] += time.Duration(count[1])
	}
	return times, nil
}

// actorOf returns the value of a sample's label "actor". A label is a pair of indexes into stringTable.
func actorOf(labels, stringTable [][]byte) (string, error) {
	const key, value = 1, 2
	for _, text := range labels {
		label, err := parse(text)
		if err != nil {
			return "", err
		}
		pair := append(label.numbers[key], label.numbers[value]...)
		if len(pair) != 2 || max(pair[0], pair[1]) >= uint64(len(stringTable)) {
			return "", fmt.Errorf("profile: got a label %v, want two of %d words", pair, len(stringTable))
		}
		if string(stringTable[pair[0]]) == "actor" {
			return string(stringTable[pair[1]]), nil
		}
	}
	return "", nil
}

// fields holds the fields of a protobuf message by field number.
type fields struct {
	numbers map[protowire.Number][]uint64
	parts   map[protowire.Number][][]byte
}

func parse(text []byte) (fields, error) {
	all := fields{map[protowire.Number][]uint64{}, map[protowire.Number][][]byte{}}
	for len(text) > 0 {
		field, kind, n := protowire.ConsumeTag(text)
		if n < 0 {
			return all, fmt.Errorf("profile: %w", protowire.ParseError(n))
		}
		text = text[n:]
		switch kind {
		case protowire.VarintType:
			var number uint64
			number, n = protowire.ConsumeVarint(text)
			all.numbers[field] = append(all.numbers[field], number)
		case protowire.BytesType:
			var part []byte
			part, n = protowire.ConsumeBytes(text)
			all.parts[field] = append(all.parts[field], part)
		default:
			n = protowire.ConsumeFieldValue(field, kind, text)
		}
		if n < 0 {
			return all, fmt.Errorf("profile: %w", protowire.ParseError(n))
		}
		text = text[n:]
	}
	return all, nil
}
