package sharedlog

import (
	"errors"
	"hash/crc32"
	"slices"
	"sort"
	"sync"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// maxSectionRuns bounds what one lookup has to read.
	maxSectionRuns = 512
	// maxSectionSize bounds the bytes and the offsets of a section with several runs.
	maxSectionSize = 1 << 31
)

// section stands for runs of one group and leader epoch whose summaries are in a summary file. Their offsets
// and addresses are consecutive.
type section struct {
	summary     *summaryFile
	at          Address
	base, next  protocol.Offset
	epoch       protocol.LeaderEpoch
	bytes, runs uint32
	first, last uint32 // the files of its first and last run, as numbers in summary.files
	position    uint32 // of its runs in the summary file
	crc         uint32
	truncated   bool // A later batch has replaced some of it, and only next is lowered.
}

// groupSection is a section with its group.
type groupSection struct {
	group wal.GroupID
	section
}

// newSection describes runs whose records lie at a position of a summary file.
func newSection(summary *summaryFile, runs []run, records []byte, position uint32) section {
	first, last := &runs[0], &runs[len(runs)-1]
	return section{
		summary: summary, at: first.at, base: first.base, next: last.next, epoch: first.epoch,
		bytes: uint32(last.at-first.at) + last.bytes, runs: uint32(len(runs)),
		first: little.Uint32(records), last: little.Uint32(records[len(records)-runRecordSize:]),
		position: position, crc: crc32.Checksum(records, castagnoli),
	}
}

// covers reports whether a WAL file lies between the first and the last file of the section.
func (c *section) covers(f *file) bool {
	return c.summary.files[c.first].sequence <= f.sequence && f.sequence <= c.summary.files[c.last].sequence
}

// clip drops what a truncation has replaced from the runs of the section.
func (c *section) clip(runs []run) []run {
	runs = runs[:sort.Search(len(runs), func(i int) bool { return runs[i].base >= c.next })]
	if last := &runs[len(runs)-1]; last.next > c.next {
		last.next, last.truncated = c.next, true
	}
	return runs
}

// sectionBuffer is the memory for reading one section.
type sectionBuffer struct {
	records [maxSectionRuns * runRecordSize]byte
	runs    [maxSectionRuns]run
}

var sectionBuffers = sync.Pool{New: func() any { return new(sectionBuffer) }}

// errSectionDamaged says that the runs of a section have to come from the indexes.
var errSectionDamaged = errors.New("the summary file is damaged")

// readSection returns the runs of a section and their records, which both lie in buffer. The error is ErrGone
// if the summary file was given up meanwhile.
func (c *handles) readSection(part *section, buffer *sectionBuffer) (runs []run, records []byte, err error) {
	h, err := c.acquireNamed(handleKey{of: &part.summary.identity}, part.summary.name)
	if errors.Is(err, ErrGone) || vfs.IsNoDescriptor(err) {
		return nil, nil, err
	}
	if records = buffer.records[:part.runs*runRecordSize]; err == nil {
		err = readFull(h.file, records, int64(part.position))
		c.release(h)
	}
	if err != nil || crc32.Checksum(records, castagnoli) != part.crc {
		return nil, nil, errSectionDamaged
	}
	runs, at, base := buffer.runs[:part.runs], part.at, part.base
	for i := range runs {
		b, r := records[i*runRecordSize:][:runRecordSize], &runs[i]
		*r = run{
			file: part.summary.files[little.Uint32(b)], at: at, epoch: part.epoch,
			base: base, next: base + protocol.Offset(little.Uint32(b[4:])),
			bytes: little.Uint32(b[8:]), count: little.Uint32(b[12:]),
			position: little.Uint32(b[16:]), crc: little.Uint32(b[20:]),
		}
		at, base = at+Address(r.bytes), r.next
	}
	return runs, records, nil
}

// eachClaimed calls fn for each longest series of claimed runs of a section, with a section of its own.
func (c *section) eachClaimed(
	runs []run, records []byte, claims claimList, fn func(part section, runs []run, records []byte),
) {
	for from, to := 0, 0; from < len(runs); from = to + 1 {
		for to = from; to < len(runs) && claims.offsets(runs[to].base, runs[to].next) > 0; {
			to++
		}
		if own := records[from*runRecordSize : to*runRecordSize]; to > from {
			fn(newSection(c.summary, runs[from:to], own, c.position+uint32(from*runRecordSize)), runs[from:to], own)
		}
	}
}

// count adds the runs of one section to the counts of their summary file.
func (f *summaryFile) count(runs []run, records []byte, claims claimList) {
	slow := isFragmented(runs)
	for i := range runs {
		f.usages[little.Uint32(records[i*runRecordSize:])].add(&runs[i], claims, slow)
	}
	f.runs, f.sections = f.runs+int64(len(runs)), f.sections+1
	f.offsets += claims.offsets(runs[0].base, runs[len(runs)-1].next)
}

// sectionAfter returns the number of the first section that ends after offset.
func (st *stream) sectionAfter(offset protocol.Offset) int {
	return sort.Search(len(st.sections), func(i int) bool { return st.sections[i].next > offset })
}

// sectionBounds returns the numbers of the first section in the summary files from one WAL file on, and of
// the first one in those after another WAL file.
func (st *stream) sectionBounds(first, last uint32) (from, to int) {
	from = sort.Search(len(st.sections), func(i int) bool { return st.sections[i].summary.last() >= first })
	to = sort.Search(len(st.sections), func(i int) bool { return st.sections[i].summary.first() > last })
	return from, to
}

// sectionsOf returns copies of the sections of a summary file, by group and offset.
func (t *streamTable) sectionsOf(summary *summaryFile) (sections []groupSection) {
	for _, group := range slices.Sorted(slices.Values(t.groups())) {
		t.read(group, func(st *stream) {
			from, to := st.sectionBounds(summary.first(), summary.last())
			for _, c := range st.sections[from:to] {
				sections = append(sections, groupSection{group, c})
			}
		})
	}
	return sections
}

// current returns the number of the section of which c is a copy, or false if it was truncated away.
func (st *stream) current(c *section) (int, bool) {
	i := st.sectionAfter(c.base)
	return i, i < len(st.sections) && st.sections[i].summary == c.summary && st.sections[i].base == c.base
}

// clipSections drops what ends after an offset from ascending sections.
func clipSections(sections []section, offset protocol.Offset) []section {
	n := len(sections)
	for n > 0 && sections[n-1].base >= offset {
		n--
	}
	if n > 0 && sections[n-1].next > offset {
		sections[n-1].next, sections[n-1].truncated = offset, true
	}
	return sections[:n]
}
