// Package machine boots a Linux of its own and runs the calling test program in it, as its only program.
//
// A test may need what only an administrator gives, such as a cgroup. In a machine of its own it is the
// administrator, and whatever it changes there ends with the machine. Nobody is asked for anything: the
// kernel is Debian's user-mode-linux, which runs as an ordinary process of an ordinary user. Unless it is
// installed, it is downloaded once into chronik/ in the user's cache directory.
//
// The program is started once more as the machine's first process. It sees its own files, a disk in /tmp and
// the loopback interface, and no network beyond. A system call takes fifty times as long as elsewhere, and
// there is one processor. TestMain tells the two apart:
//
//	if machine.Inside() {
//		machine.Main(m.Run)
//	}
//
// Only tests below tests/ import it.
package machine
