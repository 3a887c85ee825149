// Command bare prints the global state of a protoactor program without Chronik.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/chronik-go/chronik/tests/inprocess/globals"
)

func main() {
	if err := json.NewEncoder(os.Stdout).Encode(globals.TakeAtRest()); err != nil {
		log.Fatal(err)
	}
}
