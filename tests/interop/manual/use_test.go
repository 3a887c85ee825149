package manual

import (
	"strings"
	"syscall"
	"testing"
)

func TestQueues(t *testing.T) {
	t.Parallel()
	b := startBroker(t, freeAddress(t))
	b.follow(b.recipe("../use/queues.md", "Create the queue"))
	section := b.recipe("../use/queues.md", "Run workers")
	last := len(section.commands) - 1
	work := section.commands[last]
	section.commands = section.commands[:last]
	b.follow(section)

	worker := b.start(work.line)
	b.await("the worker's jobs", func() bool { return worker.ended() || work.matches(readFile(worker.stdout)) })
	if worker.ended() {
		t.Fatalf("the worker has ended by itself: %v\n%s", worker.err, worker.report())
	}
	b.newReader("dlq.jobs").awaitValues([]string{"oops"})
	worker.signal(syscall.SIGINT)
	b.await("the worker's end", worker.ended)
	b.expect(work, readFile(worker.stdout))
	b.follow(b.recipe("../use/queues.md", "Schedule a job"))
	b.follow(b.recipe("../use/queues.md", "Count and replay"))
}

func TestSchemas(t *testing.T) {
	t.Parallel()
	registry := freeAddress(t)
	b := startBroker(t, freeAddress(t), "CHRONIK_REGISTRY_BIND="+registry)
	for _, heading := range []string{
		"Register a schema", "Write and read records", "Change a schema", "Refuse records without a schema",
	} {
		section := b.recipe("../use/schemas.md", heading, "localhost:8081", registry)
		for i, c := range section.commands {
			if len(c.output) > 0 && strings.HasPrefix(c.output[0], "chronik-server: ") {
				section.commands[i].line = "! " + c.line + " 2>&1" // The page shows an error, so it has to fail.
			}
		}
		b.follow(section)
	}
	refusal := b.run("! echo hello | chronik-server write orders 2>&1")
	if !strings.Contains(refusal, "INVALID_RECORD") {
		t.Errorf("got %q for a record without a schema, want INVALID_RECORD", refusal)
	}
}
