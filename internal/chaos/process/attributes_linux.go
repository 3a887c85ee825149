package process

import "syscall"

// attributes also has the kernel end the child with its parent, which covers a child without a Scope, and the
// moment before the Scope knows it.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
