package released

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
)

// playDev notes the addresses that dev prints, and how it ends at Ctrl-C.
func playDev(s *scenario) {
	command := exec.CommandContext(s.context(), *server, "dev", "--nodes", "1", "--registry", "--json")
	command.Env = []string{s.expand("HOME=$DIR"), s.expand("TMPDIR=$DIR")}
	output, err := command.StdoutPipe()
	s.must(err)
	s.must(command.Start())
	addresses, err := bufio.NewReader(output).ReadBytes('\n')
	s.must(err)
	s.must(command.Process.Signal(os.Interrupt))
	_ = command.Wait() // The record judges the exit status.
	s.noteOutput("dev --nodes 1 --registry --json", command.ProcessState.ExitCode(), addresses)
}

// playChaos has the command read pass for a consumer that loses nothing.
func playChaos(s *scenario) {
	for name, line := range map[string]string{
		"consumer": fmt.Sprintf(`exec %q read orders --from start --follow >>"$CHAOS_DIR/read"`, *server),
		"result":   `exec /bin/cat "$CHAOS_DIR/read"`,
	} {
		writeFile(s.t, s.expand("$DIR/"+name), []byte(line))
	}
	s.variables["RESULT"] = s.expand("/bin/sh $DIR/result")
	s.configure("IGNORED", "")
	s.run("chaos --feed orders --result $RESULT --nodes 1 --partitions 1 --seeds 1 --faults 1 --json " +
		"-- /bin/sh $DIR/consumer")
}
