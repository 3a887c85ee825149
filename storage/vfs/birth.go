package vfs

// BirthOf returns a number that tells a file from its copies: when it was made, which cp, rsync and tar
// cannot carry over. A snapshot of a whole volume keeps it. It is 0 where the system does not tell.
func BirthOf(f File) int64 {
	if known, ok := f.(interface{ Birth() int64 }); ok {
		return known.Birth()
	}
	return 0
}

// Birth tells BirthOf about files in memory. They all have that of their file system, and so have its clones.
func (f *memFile) Birth() int64 {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	return 1 + f.fs.copies
}

// Recopy has all files look as if they had been copied one by one: see [BirthOf].
func (m *Mem) Recopy() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.copies++
}

// Birth tells BirthOf about the file under a faulty one.
func (f *faultyFile) Birth() int64 { return BirthOf(f.File) }
