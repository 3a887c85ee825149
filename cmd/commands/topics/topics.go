package topics

import "github.com/chronik-go/chronik/cmd/commands/session"

// Command is chronik-server topic.
type Command struct {
	session.Flags

	List   List   `cmd:"" help:"List topics with their records, sizes and state."`
	Show   Show   `cmd:"" help:"Show topics in full: partitions, configs that differ from the default, groups that read them."`
	Create Create `cmd:"" help:"Create topics: topic create orders retention.ms=7d --partitions 12."`
	Set    Set    `cmd:"" help:"Change configs of topics or add partitions: topic set 'orders-*' retention.ms=7d."`
	Delete Delete `cmd:"" help:"Delete topics with all their records. Shows first what is in them."`
}
