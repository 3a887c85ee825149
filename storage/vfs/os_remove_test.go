package vfs

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
)

// removed makes a file of a size and removes it.
func removed(t *testing.T, remove func(string) error, size int64) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "segment")
	if err := os.WriteFile(name, nil, fileMode); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(name, size); err != nil {
		t.Fatal(err)
	}
	if err := remove(name); err != nil {
		t.Fatal(err)
	}
	if err := remove(name); !IsNotExist(err) {
		t.Fatalf("a second removal says %v", err)
	}
}

func TestNobodyWaitsUntilALargeFileIsFreed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slowly := make(chan *os.File)
		r := remover{free: func(file *os.File) error {
			slowly <- file
			return nil
		}}
		for range 2 { // the second time shows that the places come back
			removed(t, r.remove, largeBytes-1)
			for range mostFreeing + 3 {
				removed(t, r.remove, largeBytes)
			}
			for range mostFreeing { // any further one would outlive the test, which fails it
				file := <-slowly
				if info, err := file.Stat(); err != nil || info.Size() != largeBytes {
					t.Errorf("a file that is freed later: %v, %v", info, err)
				}
				_ = file.Close()
			}
			synctest.Wait()
		}
	})
}

func TestRemoveLargeTakesFilesOfAnySize(t *testing.T) {
	for _, size := range []int64{0, largeBytes} {
		removed(t, func(name string) error { return RemoveLarge(OS(), name) }, size)
	}
}
