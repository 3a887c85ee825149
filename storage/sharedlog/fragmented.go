package sharedlog

// A read from the disk asks for all batches of a fetch at once (prefetch). Its speed then depends on the size
// of the batches, and on how often it has to open another WAL file and wait for the index of that file.
const (
	// minFileBytes is how much a partition needs in each file for the second cost not to dominate.
	minFileBytes = 256 << 10
	// Small files would never hold that much, so this share of a file, as a divisor, is always enough.
	enoughShare = 64
	// neighbours is how many runs on each side count towards the speed of a read.
	neighbours = 4
)

// fragmented reports whether the runs from i up to j, which are those of one file, are slow to read from the
// disk. They must be so both alone and together with their neighbours. A busy partition has a small share of
// a file now and then, and sorting that would only cut its shared ranges into many.
func (st *stream) fragmented(i, j int) bool {
	from, to := i, j
	for from > max(0, i-neighbours) && st.runs[from-1].next == st.runs[from].base {
		from--
	}
	for to < min(len(st.runs), j+neighbours) && st.runs[to-1].next == st.runs[to].base {
		to++
	}
	fileBytes := min(minFileBytes, st.runs[i].file.size/enoughShare)
	return slowToRead(st.runs[i:j], fileBytes) && slowToRead(st.runs[from:to], fileBytes)
}

// isFragmented is stream.fragmented for the runs of a section, which are their own neighbours.
func isFragmented(runs []run) bool {
	return slowToRead(runs, min(minFileBytes, runs[0].file.size/enoughShare))
}

// slowToRead reports whether the batches of runs are smaller than SendBytes on average, or have less than
// fileBytes in an average file.
func slowToRead(runs []run, fileBytes int64) bool {
	var bytes, batches, files int64
	for i := range runs {
		bytes, batches = bytes+int64(runs[i].bytes), batches+int64(runs[i].count)
		if i == 0 || runs[i].file != runs[i-1].file {
			files++
		}
	}
	return bytes < batches*SendBytes || bytes < files*fileBytes
}

// isScattered is slowToRead for the consecutive batches of one read.
func isScattered(batches []Batch) bool {
	first, last := &batches[0], &batches[len(batches)-1]
	bytes, fileChanges := last.At+int64(last.Size)-first.At, int64(last.file.sequence-first.file.sequence)
	return bytes < int64(len(batches))*SendBytes || bytes < fileChanges*minFileBytes
}
