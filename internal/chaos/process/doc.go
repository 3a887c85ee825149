// Package process runs child processes that end with their parent, however the parent ends.
//
// Each Process leads a process group, so a signal reaches the program behind a shell script too, and reaches
// nothing else. A Service starts a Process again when it exits. A Scope owns a temporary directory and some
// processes, and removes both even after kill -9 of the parent.
//
// A descendant that starts a session of its own, as a daemon does, leaves the group and is not ended. The
// package knows nothing of Kafka, and is not part of the supported API.
package process
