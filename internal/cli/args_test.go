package cli

import (
	"io"
	"strings"
	"testing"

	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

func TestArguments_Order(t *testing.T) {
	root := model()
	for typed, want := range map[string]string{
		"":                                   "--help",
		"--home h":                           "--help",
		"--home h -V":                        "version",
		"--home h help status":               "help status",
		"--home h status --json":             "status --home h --json",
		"--home=h ctl --url u masters":       "ctl masters --home=h --url u",
		"--home status stop":                 "stop --home status",
		"--home h agents --count":            "agents --home h --count",
		"--home h stauts":                    "stauts",
		"--home":                             "--home",
		"enroll --name enroll":               "enrol --name enroll",
		"--home h groups create create":      "groups add --home h create",
		"simulate enroll":                    "simulate enrol",
		"alerts list su --since 7d root":     "alerts list --since 7d su root",
		"alerts list a --json b -- --all":    "alerts list --json a b -- --all",
		"alerts list a --since":              "alerts list a --since",
		"agents remove a --by=name b --home": "agents remove a --by=name b --home",
		"complete -- alerts --home":          "complete -- alerts --home",
	} {
		if got := strings.Join(flagsFirst(root, commandFirst(root, strings.Fields(typed))), " "); got != want {
			t.Errorf("%q gives %q, want %q", typed, got, want)
		}
	}
}

func TestArguments_EmptyOneDoesNotWidenAChange(t *testing.T) {
	for line, want := range map[string]bool{
		"vulnerabilities accept $UNSET --package x --reason r --until 1d": true,
		"db restore $UNSET":               true,
		"ctl masters add $UNSET":          true,
		"restart $UNSET":                  true,
		"alerts resend --since 1d $UNSET": true,
		"alerts prune --node $UNSET":      true,
		"config rollback --file $UNSET":   true,
		"config rollback 0":               false,
		"db restore":                      false,
		"sources $UNSET":                  false,
	} {
		words := strings.Split(strings.ReplaceAll(line, "$UNSET", ""), " ")
		e := &command.Env{Out: io.Discard, Err: io.Discard, Args: append([]string{"testudo"}, words...)}
		if _, err := parse(e, grammarFor(words)); (err != nil) != want || want && !strings.Contains(err.Error(), "is empty") {
			t.Errorf("%s: got %v", line, err)
		}
	}
}

func TestPrintable(t *testing.T) {
	if got := terminal.Printable("é\x1b[2J\u202egpj.exe"); got != "é?[2J?gpj.exe" {
		t.Errorf("got %q", got)
	}
}
