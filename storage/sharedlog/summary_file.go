package sharedlog

import (
	"bufio"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// A summary file <first>-<last>.summary has the summaries of the runs in consecutive kept files. It has a
// header, the runs by group and offset, a table of the WAL files, and a table of the sections in the order
// of their runs. A start reads only the header and the tables. Integers are little endian, checksums CRC-32C.
//
//	header                          run                            file                 section
//	 0  magic     "CHRONSM1"         0  file      u32 in the table  0  sequence     u32   0  group        u64
//	 8  crc       u32 of the rest    4  offsets   u32               4  size         u64   8  base offset  u64
//	              and of the tables  8  bytes     u32              12  batch bytes  u64  16  offsets      u32
//	12  runs      u32               12  batches   u32              20  live bytes   u64  20  leader epoch u32
//	16  files     u32               16  position  u32 in the index 28  offsets      u64  24  bytes        u32
//	20  sections  u32               20  crc       u32 of its       36  fragmented   u64  28  runs         u32
//	                                              entries          44  index bytes  u64  32  first file   u32
//	                                                                                     36  last file    u32
//	                                                                                     40  crc          u32
const (
	summaryMagic      = "CHRONSM1"
	summaryHeaderSize = 24
	runRecordSize     = 24
	fileRecordSize    = 52
	sectionRecordSize = 44
)

// summaryFile describes a summary file. Its counts are guarded by Store.summaryMu.
type summaryFile struct {
	identity file // for its handle; gone is set when the summary file is given up
	name     string
	files    []*file // ascending; those that were missing at the start are placeholders
	usages   []Usage // of the runs in its sections, for each of files

	runs     int64 // in its sections
	sections int
	offsets  int64 // claimed ones, as of usages
	found    int64 // set while Collect works it out: the claimed offsets now, or -1 after a truncation
}

func (f *summaryFile) first() uint32 { return f.files[0].sequence }
func (f *summaryFile) last() uint32  { return f.files[len(f.files)-1].sequence }

// summarySuffix ends the names of summary files.
const summarySuffix = ".summary"

// summaryName also matches a summary file that was being written.
var summaryName = lazy.Regexp(`^(\d{10})-(\d{10})\.summary(\.tmp)?$`)

// IsSummary reports whether a name in the directory of the WAL is that of a summary file.
func IsSummary(name string) bool {
	return path.Ext(name) == summarySuffix && summaryName().MatchString(name)
}

// summaryWriter writes a new summary file.
type summaryWriter struct {
	*summaryFile
	target   vfs.File
	out      *bufio.Writer
	numbers  map[*file]uint32
	written  []groupSection
	pending  []run // of the section that is not written yet
	bytes    int64 // of pending
	group    wal.GroupID
	position uint32
}

func (d directory) newSummaryWriter(files []*file) (*summaryWriter, error) {
	made := &summaryFile{files: files, usages: make([]Usage, len(files))}
	made.name = path.Join(d.path, fmt.Sprintf("%010d-%010d%s", made.first(), made.last(), summarySuffix))
	target, err := d.fs.Create(made.name + ".tmp")
	if err != nil {
		return nil, err
	}
	w := &summaryWriter{summaryFile: made, target: target, numbers: map[*file]uint32{}}
	w.position = summaryHeaderSize
	w.out = bufio.NewWriterSize(io.NewOffsetWriter(target, summaryHeaderSize), spanBytes)
	for i, f := range files {
		w.numbers[f] = uint32(i)
	}
	return w, nil
}

// add appends a run. Runs come by group and offset.
func (w *summaryWriter) add(group wal.GroupID, r *run) {
	if n := len(w.pending); n > 0 {
		first, last := &w.pending[0], &w.pending[n-1]
		isFull := n == maxSectionRuns || max(w.bytes+int64(r.bytes), int64(r.next-first.base)) > maxSectionSize
		if isFull || group != w.group || r.base != last.next || r.epoch != last.epoch ||
			r.at != last.at+Address(last.bytes) {
			w.endSection()
		}
	}
	w.group, w.pending, w.bytes = group, append(w.pending, *r), w.bytes+int64(r.bytes)
}

func (w *summaryWriter) endSection() {
	if len(w.pending) == 0 {
		return
	}
	records := w.out.AvailableBuffer()
	for i := range w.pending {
		r := &w.pending[i]
		records = appendUint32s(records, w.numbers[r.file], uint32(r.next-r.base), r.bytes, r.count)
		records = appendUint32s(records, r.position, r.crc)
	}
	made := newSection(w.summaryFile, w.pending, records, w.position)
	w.count(w.pending, records, claimList{{Next: lastOffset}})
	_, _ = w.out.Write(records) // Flush reports the error.
	w.written = append(w.written, groupSection{w.group, made})
	w.position, w.pending, w.bytes = w.position+uint32(len(records)), w.pending[:0], 0
}

// finish writes the tables and the header, and makes the content durable.
func (w *summaryWriter) finish() error {
	w.endSection()
	header := append([]byte(summaryMagic), 0, 0, 0, 0)
	header = appendUint32s(header, uint32(w.runs), uint32(len(w.files)), uint32(len(w.written)))
	var tables []byte
	for i, f := range w.files {
		tables = little.AppendUint32(tables, f.sequence)
		u := &w.usages[i]
		for _, value := range [...]int64{f.size, f.batchBytes, u.Live, u.Claimed, u.Fragmented, u.IndexBytes} {
			tables = little.AppendUint64(tables, uint64(value))
		}
	}
	for i := range w.written {
		c := &w.written[i]
		tables = little.AppendUint64(little.AppendUint64(tables, uint64(c.group)), uint64(c.base))
		tables = appendUint32s(tables, uint32(c.next-c.base), uint32(c.epoch), c.bytes, c.runs)
		tables = appendUint32s(tables, c.first, c.last, c.crc)
	}
	little.PutUint32(header[8:], crc32.Update(crc32.Checksum(header[12:], castagnoli), castagnoli, tables))
	_, _ = w.out.Write(tables) // Flush reports the error.
	if err := w.out.Flush(); err != nil {
		return err
	}
	if _, err := w.target.WriteAt(header, 0); err != nil {
		return err
	}
	return w.target.Sync()
}

func appendUint32s(data []byte, values ...uint32) []byte {
	for _, value := range values {
		data = little.AppendUint32(data, value)
	}
	return data
}

// readTables returns a summary file with its sections, which have no addresses yet. It returns nil if the
// file cannot be used.
func (d directory) readTables(name string) (*summaryFile, []groupSection) {
	opened, err := d.fs.Open(name)
	if err != nil {
		return nil, nil
	}
	defer opened.Close()
	size, err := opened.Size()
	header := make([]byte, summaryHeaderSize)
	if err != nil || readFull(opened, header, 0) != nil || string(header[:8]) != summaryMagic {
		return nil, nil
	}
	start := summaryHeaderSize + int64(little.Uint32(header[12:]))*runRecordSize
	fileBytes := int64(little.Uint32(header[16:])) * fileRecordSize
	if fileBytes == 0 || start+fileBytes+int64(little.Uint32(header[20:]))*sectionRecordSize != size {
		return nil, nil
	}
	tables := make([]byte, size-start)
	if readFull(opened, tables, start) != nil ||
		crc32.Update(crc32.Checksum(header[12:], castagnoli), castagnoli, tables) != little.Uint32(header[8:]) {
		return nil, nil
	}
	found := &summaryFile{name: name}
	for b := range slices.Chunk(tables[:fileBytes], fileRecordSize) {
		value := func(at int) int64 { return int64(little.Uint64(b[at:])) }
		found.files = append(found.files, &file{sequence: little.Uint32(b), size: value(4), batchBytes: value(12)})
		found.usages = append(found.usages,
			Usage{Live: value(20), Claimed: value(28), Fragmented: value(36), IndexBytes: value(44)})
	}
	return found, found.decodeSections(tables[fileBytes:])
}

func (f *summaryFile) decodeSections(table []byte) []groupSection {
	sections := make([]groupSection, 0, len(table)/sectionRecordSize)
	for b := range slices.Chunk(table, sectionRecordSize) {
		c := section{
			summary: f, base: protocol.Offset(little.Uint64(b[8:])),
			epoch: protocol.LeaderEpoch(little.Uint32(b[20:])),
			bytes: little.Uint32(b[24:]), runs: little.Uint32(b[28:]), first: little.Uint32(b[32:]),
			last: little.Uint32(b[36:]), crc: little.Uint32(b[40:]),
			position: uint32(summaryHeaderSize + f.runs*runRecordSize),
		}
		c.next = c.base + protocol.Offset(little.Uint32(b[16:]))
		f.runs, f.offsets, f.sections = f.runs+int64(c.runs), f.offsets+int64(c.next-c.base), f.sections+1
		sections = append(sections, groupSection{wal.GroupID(little.Uint64(b)), c})
	}
	return sections
}

// summaryRange returns the numbers of the first and the last WAL file in the name of a summary file.
func summaryRange(name string) (first, last uint64) {
	match := summaryName().FindStringSubmatch(name)
	first, _ = strconv.ParseUint(match[1], 10, 64) // Ten digits always fit.
	last, _ = strconv.ParseUint(match[2], 10, 64)
	return first, last
}
