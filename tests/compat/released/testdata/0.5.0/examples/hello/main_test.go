package main

import (
	"log"
	"os"
)

// The second run finds the record of the first.
func Example() {
	dir, err := os.MkdirTemp("", "hello")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := os.Chdir(dir); err != nil {
		log.Panic(err)
	}
	main()
	main()
	// Output:
	// 0 hello
	// 0 hello
	// 1 hello
}
