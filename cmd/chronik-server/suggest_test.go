package main

import "testing"

func TestHelpAndVersionInTheUsualWords(t *testing.T) {
	sh := shell{t: t}
	for line, same := range map[string]string{
		"--version": "version", "help": "--help", "-- help": "--help", "help topic create": "topic create --help",
		"topic help": "topic --help", "help consume": "read --help",
	} {
		sh.run(exitOK, line, "chronik-server", sh.run(exitOK, same))
	}
	for typed, want := range map[string]string{"help top": "topic", "topic desc": "describe", "consume --foll": "--follow", "tree --boot": "--bootstrap-server"} {
		sh.run(exitOK, "completion fish -- chronik-server "+typed, want+"\t")
	}
}

func TestUnknownWordsGetASuggestion(t *testing.T) {
	for line, want := range map[string]string{
		"topics list --json": `"topic"?`, "help topci": `"topic"?`, "prodcue a": `"produce"?`, "topic descibe": `"describe"?`,
		"TOPIC": `"topic"?`, "topic --list": `"list"?`, "topic consume a": `"chronik-server read"?`, "-L": `"topic list"?`,
		"status":        `"chronik-server cluster status" or "chronik-server mirror status"?`,
		"user create a": `"set"?`, "group seek a --to-earliest": `"--to start"?`,
		"tree --bootstrap-sever a": `"--bootstrap-server"?`, "tree --password=hush": `"--password-file"?`,
		"--bootstrap-server a topic list": "goes after a command", "acl list --principal a": "as an argument",
		"topic list --config retention.ms=1": "KEY=VALUE", "xyzzy": "unknown command xyzzy\n",
	} {
		shell{t: t}.run(exitUsage, line, want)
	}
}

func TestWrongNumbersAreExplainedWithoutGoTypes(t *testing.T) {
	for line, want := range map[string]string{
		"cluster status --wait 5": `--wait: "5" is not a duration such as`, "tree --node=x": `--node: "x" is not a whole number`,
		"cluster remove-node 9999999999": "out of range", "cluster bootstrap --without 1,x": `"1,x" is not a whole number`,
	} {
		shell{t: t}.run(exitUsage, line, want)
	}
}
