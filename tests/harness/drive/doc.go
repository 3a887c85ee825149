// Package drive provides a disk that a test can fill, slow down or hang. The disk is a separate file system
// on a loop device, so the node sees real kernel behaviour and no other process is affected.
//
// The package needs root (CAP_SYS_ADMIN), loop devices and mkfs.ext4. A process that is blocked on a frozen
// file system cannot be killed. A guard process therefore runs beside the test and thaws the file system when
// the test exits for any reason. Tests that use this package must call Main first.
//
// Only tests below tests/ import it. This package is not part of the supported API.
package drive
