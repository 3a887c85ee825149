// Package holdings tracks what an actor has to give back, such as memory, files and replies, so that it can
// be released while a turn of the actor hangs. If the turn wakes up, it releases nothing a second time.
//
// The package knows no actors; they pass Set.Close to Context.OnReplace of package kit. It is not part of the
// supported API.
package holdings
