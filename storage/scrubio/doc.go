// Package scrubio reads files for the scrubber, past the page cache, and collects what the checks find.
//
// A cached page may be intact while its block is not, and a scrub must not evict what consumers read. So
// Linux reads with O_DIRECT. Where the file system refuses that, the range is dropped from the cache before
// and after each read. macOS reads with F_NOCACHE, which still uses cached pages. Other systems, and files
// without a descriptor, are read as usual.
//
// The packages that own files import it for their checks. It is not part of the supported API.
package scrubio
