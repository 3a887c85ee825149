package main

import (
	"log"
	"os"
)

// Each run bills its own order.
func Example() {
	dir, err := os.MkdirTemp("", "billing")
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
	// billed tea
	// billed tea
}
