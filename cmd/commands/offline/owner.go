package offline

import (
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
)

// BecomeOwner makes root act as the user who owns the data of a node, so that the node can use the files that
// a command writes, even if the command is killed. It does nothing for other users. restore ends it.
//
// The owner is that of meta.properties, since the directory may be a mount point that belongs to root. If
// the owner cannot reach the directory from here, as with the volume of a container, the process remains
// root, and the error says what to do after the command.
func BecomeOwner(dir string) (restore func(), err error) {
	var info syscall.Stat_t
	file, group := filepath.Join(dir, "meta.properties"), syscall.Getegid()
	if syscall.Geteuid() != 0 || syscall.Stat(file, &info) != nil || info.Uid == 0 {
		return func() {}, nil
	}
	restore = func() { _, _ = syscall.Seteuid(0), syscall.Setegid(group) } // These ids are its own.
	user, userGroup := int(info.Uid), int(info.Gid)
	err = errors.Join(syscall.Setegid(userGroup), syscall.Seteuid(user))
	if err == nil {
		err = syscall.Stat(file, &info)
	}
	if err != nil {
		restore()
		return func() {}, fmt.Errorf("the command cannot work as user %d, who owns the data (%w), so new files "+
			"belong to root; before the node starts, run chown -R %d:%d on its data and WAL directories",
			user, err, user, userGroup)
	}
	return restore, nil
}
