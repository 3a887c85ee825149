package main

import (
	"bufio"
	"fmt"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/zitadel/oidc/v3/example/server/exampleop"
)

func main() {
	// The consoles are on 127.0.0.1. Another address makes this another site, as SameSite cookies see it.
	listener, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		log.Fatal(err)
	}
	issuer, store := "http://"+listener.Addr().String(), newStore()
	warnings := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	router := exampleop.SetupServer(issuer, store, warnings, false)
	// Chromium would report a missing icon as an error of the page.
	router.Get("/favicon.ico", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	go func() { log.Fatal(http.Serve(listener, router)) }()
	fmt.Printf("{\"issuer\": %q}\n", issuer)
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		fmt.Println(store.answer(commands.Text()))
	}
}

// answer carries out one of the commands in the package comment.
func (s *store) answer(command string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch verb, argument, _ := strings.Cut(command, " "); verb {
	case "console":
		s.client.console = argument
	case "lifetime":
		lifetime, err := time.ParseDuration(argument)
		if err != nil {
			return err.Error()
		}
		s.client.lifetime = lifetime
	case "logouts":
		return strings.Join(s.logouts, " ")
	default:
		return "no such command: " + command
	}
	return "done"
}
