package command

import (
	"encoding/json"
	"os/exec"
	"testing"

	"github.com/alecthomas/kong"

	"testudo/internal/platform/terminal"
)

func TestQuoteArg(t *testing.T) {
	for word, want := range map[string]string{
		"/var/ossec": "/var/ossec", "": "''", "a b": "'a b'", "it's": `'it'\''s'`, "$x": "'$x'", "~": "'~'", "blå": "'blå'",
	} {
		if got := QuoteArg(word); got != want {
			t.Errorf("QuoteArg(%q) = %s, want %s", word, got, want)
		}
	}
}

func TestHints(t *testing.T) {
	worker := false
	h := &Hints{modelFor: model, program: "./t", home: "/h", isWorker: func() bool { return worker }}
	for _, c := range []struct {
		text, want string
		worker     bool
	}{
		{"it's 'testudo doctor' or 'testudo doctor w1'.", "it's './t doctor --home /h' or './t doctor w1 --home /h'.", false},
		{"'testudo agents --keys' once", "'./t agents --keys --home /h' once", false},
		{"'testudo node --home /x'", "'./t node --home /x'", false},
		{"'testudo ctl invite --help'", "'./t ctl invite --help'", false},
		{"'testudo demo'", "'./t demo'", false},
		{"what 'testudo doctor' says there", "what 'testudo doctor' says there", false},
		{"'testudo doctor' on w1", "'testudo doctor' on w1", false},
		{"'testudo files' on the master", "'./t files --home /h' on the master", false},
		{"'testudo files' on the master", "'testudo files' on the master", true},
	} {
		worker = c.worker
		if got := h.Complete(c.text); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestHints_SurviveJSONAndShell(t *testing.T) {
	const dir = `/my "home"/it's $HOME\ & *;#~(blå)`
	h := &Hints{modelFor: model, program: "printf %s,", home: terminal.EscapeArg(dir)}
	var hint string
	if err := json.Unmarshal([]byte(h.Completer(true)(`"'testudo doctor'"`)), &hint); err != nil {
		t.Fatal(err)
	}
	got, err := exec.Command("sh", "-c", hint[1:len(hint)-1]).Output()
	if err != nil || string(got) != "doctor,--home,"+dir+"," {
		t.Errorf("%s gives %s, %v", hint, got, err)
	}
}

// model returns a grammar with each kind of command that hints treat differently.
func model([]string) *kong.Node {
	var grammar struct {
		Doctor, Files, Node HomeFlag `cmd:""`
		Demo                struct{} `cmd:""`
		Agents              struct {
			List HomeFlag `cmd:"" default:"withargs"`
		} `cmd:""`
		Ctl struct {
			Invite HomeFlag `cmd:""`
		} `cmd:""`
	}
	return kong.Must(&grammar).Model.Node
}
