package encrypted

import (
	"os"

	"github.com/chronik-go/chronik/cmd/extensions/agebucket"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

// KeyFile returns the value for remote.age_key_file, which is empty unless the suites run with encryption.
func KeyFile() string { return os.Getenv("CHRONIKTEST_AGE_KEY_FILE") }

// View returns what nodes see of a bucket that they have written to.
func View(b bucket.Bucket) bucket.Bucket {
	if KeyFile() == "" {
		return b
	}
	view, err := agebucket.New(b, archive.KeyOptions{File: KeyFile()})
	if err != nil {
		panic(err)
	}
	return view
}
