package eventlog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	retention, fileTime = 7 * 24 * time.Hour, 24 * time.Hour
	maxFiles, fileBytes = 16, 512 << 10

	faultsPrefix, routinePrefix, suffix = "faults-", "routine-", ".v1.jsonl"
	stoppedName, runningName            = "stopped", "running"
)

// store is the folder of the events. It keeps no file open, since events are rare.
type store struct {
	fs  vfs.FS
	dir string
}

// lastStop says how the previous process of a node has ended.
type lastStop int

const (
	unknownStop lastStop = iota // It has kept no events, or the disk fails.
	orderlyStop
	abruptStop
)

// takeLastStop withdraws the note of an orderly stop, and keeps its inode for the next one. If that fails,
// the next crash may look like an orderly stop.
func (s store) takeLastStop() lastStop {
	if _, err := s.fs.Stat(s.dir); err != nil {
		return unknownStop
	}
	switch err := s.fs.Rename(path.Join(s.dir, stoppedName), path.Join(s.dir, runningName)); {
	case vfs.IsNotExist(err):
		return abruptStop
	case err != nil || s.fs.SyncDir(s.dir) != nil:
		return unknownStop
	}
	return orderlyStop
}

// noteOrderlyStop also makes the last events durable, since the machine is often turned off next.
func (s store) noteOrderlyStop() error {
	for _, prefix := range [...]string{faultsPrefix, routinePrefix} {
		if starts, _ := s.starts(prefix); len(starts) > 0 { // The note matters more than the events.
			if file, err := s.fs.OpenReadWrite(s.path(prefix, starts[len(starts)-1])); err == nil {
				_, _ = file.Sync(), file.Close()
			}
		}
	}
	err := s.fs.Rename(path.Join(s.dir, runningName), path.Join(s.dir, stoppedName))
	if vfs.IsNotExist(err) {
		err = s.createEmpty(stoppedName)
	}
	if err != nil {
		return err
	}
	return s.fs.SyncDir(s.dir)
}

func (s store) createEmpty(name string) error {
	file, err := s.fs.Create(path.Join(s.dir, name))
	if err != nil {
		return err
	}
	return file.Close()
}

// ensureDir creates the folder. MkdirAll alone would also bring back a data directory that has vanished.
func (s store) ensureDir() error {
	if _, err := s.fs.Stat(path.Dir(s.dir)); err != nil {
		return err
	}
	return s.fs.MkdirAll(s.dir)
}

func (s store) path(prefix string, start int64) string {
	return path.Join(s.dir, prefix+strconv.FormatInt(start, 10)+suffix)
}

// starts returns the Unix milliseconds in the names of the files with a prefix, in ascending order.
func (s store) starts(prefix string) (starts []int64, err error) {
	names, err := s.fs.List(s.dir)
	for _, name := range names {
		start, _ := strconv.ParseInt(strings.TrimSuffix(strings.TrimPrefix(name, prefix), suffix), 10, 64)
		if path.Base(s.path(prefix, start)) == name {
			starts = append(starts, start)
		}
	}
	slices.Sort(starts)
	return starts, err
}

func prefixOf(e *events.Event) string {
	if e.Kind.Define().Traits&events.Routine != 0 {
		return routinePrefix
	}
	return faultsPrefix
}

// append writes events, and returns those that it could not write.
func (s store) append(now time.Time, list []events.Event) (unwritten []events.Event, err error) {
	for _, prefix := range [...]string{faultsPrefix, routinePrefix} {
		chosen := slices.DeleteFunc(slices.Clone(list), func(e events.Event) bool { return prefixOf(&e) != prefix })
		for len(chosen) > 0 {
			var lines []byte
			count := 0
			for ; count < len(chosen) && len(lines) < fileBytes/8; count++ {
				line, _ := json.Marshal(&chosen[count]) // An event has only plain values.
				lines = append(append(lines, redact.JSON(line)...), '\n')
			}
			if failure := s.write(now, prefix, lines); failure != nil {
				unwritten, err = append(unwritten, chosen...), failure
				break
			}
			chosen = chosen[count:]
		}
	}
	return unwritten, err
}

// write appends lines to the newest file with a prefix, or begins the next one.
func (s store) write(now time.Time, prefix string, lines []byte) error {
	starts, err := s.starts(prefix)
	if vfs.IsNotExist(err) {
		err = s.ensureDir()
	}
	if err != nil {
		return err
	}
	start := now.UnixMilli()
	if len(starts) > 0 {
		newest := starts[len(starts)-1]
		info, err := s.fs.Stat(s.path(prefix, newest))
		if err == nil && info.Size+int64(len(lines)) <= fileBytes && start-newest < fileTime.Milliseconds() {
			return s.appendTo(s.path(prefix, newest), info.Size, lines)
		}
		start = max(start, newest+1) // The clock may have been set back.
	}
	for starts = append(starts, start); len(starts) > 1; starts = starts[1:] {
		if len(starts) <= maxFiles && now.Sub(time.UnixMilli(starts[1])) <= retention {
			break
		}
		if err := s.fs.Remove(s.path(prefix, starts[0])); err != nil {
			return err
		}
	}
	file, err := s.fs.Create(s.path(prefix, start))
	if err != nil {
		return err
	}
	_, err = file.WriteAt(lines, 0)
	return errors.Join(err, file.Close())
}

// appendTo first ends a line that a crash or a failed write has cut short.
func (s store) appendTo(name string, size int64, lines []byte) error {
	file, err := s.fs.OpenReadWrite(name)
	if err != nil {
		return err
	}
	var last [1]byte
	if _, err := file.ReadAt(last[:], max(size-1, 0)); size > 0 && (err != nil || last[0] != '\n') {
		lines = append([]byte{'\n'}, lines...)
	}
	_, err = file.WriteAt(lines, size)
	return errors.Join(err, file.Close())
}

// read returns the events that a query selects, in no order. It reads the newest files first, until it has
// more than the query wants.
func (s store) read(query *events.Query) (report events.Report) {
	damaged := 0
	for _, prefix := range [...]string{faultsPrefix, routinePrefix} {
		starts, err := s.starts(prefix)
		if err != nil && !vfs.IsNotExist(err) {
			return events.Report{Gaps: []string{fmt.Sprintf("cannot read its events: %v", err)}}
		}
		enough := len(report.Events) + query.MaxEvents()
		for at, start := range slices.Backward(starts) {
			data, err := vfs.ReadFile(s.fs, s.path(prefix, start), 2*fileBytes)
			if err != nil {
				report.Gaps = append(report.Gaps, fmt.Sprintf("cannot read some of its events: %v", err))
			}
			damaged += addMatches(&report, data, query)
			if began := time.UnixMilli(start).UTC(); began.Before(query.Since) || len(report.Events) > enough {
				break
			} else if at == 0 && len(starts) >= maxFiles {
				report.Gaps = append(report.Gaps, fmt.Sprintf("had no space for its %sbefore %s",
					map[string]string{faultsPrefix: "events ", routinePrefix: "routine events "}[prefix],
					began.Format(time.RFC3339)))
			}
		}
	}
	if damaged > 0 {
		report.Gaps = append(report.Gaps,
			fmt.Sprintf("has lines that a crash or its disk has damaged (%d)", damaged))
	}
	return report
}

func addMatches(report *events.Report, data []byte, query *events.Query) (damaged int) {
	for line := range bytes.Lines(data) {
		var e events.Event
		if err := json.Unmarshal(line, &e); err != nil || e.Kind == "" {
			damaged++
		} else if query.Matches(&e) {
			report.Events = append(report.Events, e)
		}
	}
	return damaged
}
