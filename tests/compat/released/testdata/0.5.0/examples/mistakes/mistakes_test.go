package mistakes

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

var withMistakes = flag.Bool("mistakes", false, "test the programs that have the mistakes")

// These and bill are the programs under test. Without -mistakes, TestMain takes the corrected ones.
var (
	paymentOptions = PaymentOptionsWithoutIdempotence
	signUp         = SignUpIgnoringErrors
	sumAmounts     = SumKeepingState
)

func TestMain(m *testing.M) {
	if flag.Parse(); !*withMistakes {
		bill, paymentOptions, signUp, sumAmounts = Bill, PaymentOptions, SignUp, Sum
	}
	build, _ := debug.ReadBuildInfo()
	if !slices.ContainsFunc(build.Settings, func(s debug.BuildSetting) bool {
		return s.Key == "-tags" && strings.Contains(s.Value, "synctests")
	}) {
		fmt.Println("skipped: these tests need -tags synctests")
		return
	}
	m.Run()
}

// Each test must fail for the program with the mistake within the default of 20 seeds, and for the right reason.
func TestChaosFindsEachMistake(t *testing.T) {
	if *withMistakes {
		t.Skip("the other tests show the mistakes")
	}
	for test, symptom := range map[string]string{
		"TestNoOrderIsLost":           `(?s)records are lost.*shortest schedule`,
		"TestEachPaymentIsStoredOnce": `(?s)records are duplicates.*shortest schedule`,
		"TestNoConfirmedSignUpIsLost": `(?s)records are lost.*shortest schedule`,
		"TestTotalsSurviveRebalances": `(?s)the totals add up to.*shortest schedule`,
	} {
		t.Run(test, func(t *testing.T) {
			t.Parallel()
			command := exec.Command(os.Args[0], "-test.run=^"+test+"$", "-mistakes")
			command.Env = append(os.Environ(), "CHRONIKTEST_SEEDS=", "CHRONIKTEST_FAULTS=")
			output, err := command.CombinedOutput()
			if err == nil || !regexp.MustCompile(symptom).Match(output) {
				t.Fatalf("got %v, want a failure that matches %s:\n%s", err, symptom, output)
			}
			t.Logf("%s", regexp.MustCompile(`seed \d+ has failed|The shortest.*`).FindAll(output, -1))
		})
	}
}
