//go:build !linux && !darwin

package scrubio

func setDirect(uintptr, bool) bool { return false }

func dropPages(uintptr, int64, int) {}
