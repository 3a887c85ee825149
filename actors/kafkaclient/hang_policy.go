package kafkaclient

import "github.com/chronik-go/chronik/actors/kit"

// ReportHangs is the policy of group members and of their roots. They run the application's code, whose
// effects cannot be fenced.
var ReportHangs = kit.HangPolicy{Then: kit.Report, Affects: kit.OneCaller}
