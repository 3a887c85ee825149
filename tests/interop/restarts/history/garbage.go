package history

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

var (
	// The names of all topics end in ".in" or ".out".
	partitionNumber = regexp.MustCompile(`(?:\.(?:in|out)(?: ?\[|[-/])|partition:? )(-?\d+)`)
	// The match takes in the dots of an address, which then is no number.
	nodeNumber = regexp.MustCompile(`(?:leader|broker|node|replica)[ :=#/+]*(-?\d+(?:\.\d+)*)`)
)

// symptoms are what the libraries log about a response that they cannot use, a log that has lost records, or
// a bug of their own.
var symptoms = []string{
	"protocol parse failure", "buffer underflow", "schemaexception", "error decoding packet",
	"insufficient data to decode", "did not contain enough data", "corrupt",
	"unknown server error", "unknown broker error", "unexpected (unknown?) server error",
	"truncation detected", "log truncation", "data loss", "nullpointerexception", "uncaught",
}

// CheckLog returns an error if a line of a library's log is garbage. Lost connections and retries are not.
func CheckLog(line string) error {
	if strings.ContainsFunc(line, unreadable) {
		return errors.New("the log has bytes that are no text")
	}
	line = strings.ReplaceAll(strings.ToLower(line), "_", " ")
	for _, symptom := range symptoms {
		if strings.Contains(line, symptom) {
			return fmt.Errorf("the log has %q", symptom)
		}
	}
	for _, partition := range numbers(partitionNumber, line) {
		if partition < -1 || partition >= Partitions { // librdkafka keeps unassigned records in partition -1.
			return fmt.Errorf("there is no partition %d", partition)
		}
	}
	for _, id := range numbers(nodeNumber, line) {
		// Java numbers the bootstrap addresses down from -1.
		if id < -Nodes || id > Nodes {
			return fmt.Errorf("there is no node %d", id)
		}
	}
	return nil
}

func unreadable(r rune) bool {
	return r == unicode.ReplacementChar || unicode.IsControl(r) && r != '\t'
}

func numbers(pattern *regexp.Regexp, line string) (found []int) {
	for _, match := range pattern.FindAllStringSubmatch(line, -1) {
		if number, err := strconv.Atoi(match[1]); err == nil {
			found = append(found, number)
		}
	}
	return found
}
