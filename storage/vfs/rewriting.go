package vfs

// Rewriting says whether overwriting the blocks of a file takes new disk space.
type Rewriting int

const (
	// InPlace means that overwriting needs no new space, so allocated blocks can be rewritten on a full disk.
	InPlace Rewriting = iota
	// Copied means that the file is copy-on-write, so every overwrite needs new space. A new file on the same
	// file system is exempt if it is preallocated while it is empty (btrfs).
	Copied
	// AlwaysCopied means that every file of the file system is copy-on-write (ZFS, bcachefs).
	AlwaysCopied
)

// RewritingOf returns how the file system overwrites f. A File without a Rewriting method counts as
// [InPlace].
func RewritingOf(f File) Rewriting {
	if known, ok := f.(interface{ Rewriting() Rewriting }); ok {
		return known.Rewriting()
	}
	return InPlace
}
