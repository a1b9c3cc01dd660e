package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"testudo/internal/cli/command"
	"testudo/internal/testkit/long"
)

// output runs a command line in this process and returns all that it prints.
func output(t *testing.T, words ...string) string {
	var b strings.Builder
	e := &command.Env{Ctx: t.Context(), Out: &b, Err: &b, Args: append([]string{"testudo"}, words...)}
	e.Finish("testudo", testudo(e))
	return b.String()
}

func fits(t *testing.T, text string) {
	t.Helper()
	for line := range strings.SplitSeq(text, "\n") {
		if len([]rune(line)) > 80 {
			t.Errorf("longer than 80 columns: %s", line)
		}
	}
}

func TestHelpFits(t *testing.T) {
	var visit func(verb *kong.Node)
	visit = func(verb *kong.Node) {
		text := output(t, strings.Fields("help "+verb.Path())...)
		if !strings.HasPrefix(text, "Usage: testudo "+verb.Path()) {
			t.Errorf("help %s: %s", verb.Path(), text)
		}
		fits(t, text)
		for _, child := range long.Sample(visibleVerbs(verb), 3) {
			visit(child)
		}
	}
	visit(model())
}

func TestSuggestions(t *testing.T) {
	for line, want := range map[string]string{
		"stauts":            "stauts; did you mean status?\nSee testudo --help.",
		"search root":       "did you mean alerts list?",
		"bench serach":      "did you mean search?",
		"why":               "did you mean doctor?",
		"start":             "did you mean node?",
		"agents remvoe x":   "did you mean remove?\nSee testudo agents --help.",
		"agents create x":   "did you mean add?",
		"help docter":       "did you mean doctor?",
		"agents --status x": "did you mean --state?",
		"doctor --hoem x":   "did you mean --home?",
		"doctor -json":      "did you mean --json?",
		"--versiom":         "did you mean --version?",
		"--json status":     "put it after the command",
		"node -x":           "unknown flag -x\n",
		"zebra":             "unexpected argument zebra\n",
	} {
		if got := output(t, strings.Fields(line)...); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestComplete(t *testing.T) {
	description := regexp.MustCompile("\t.*")
	for line, want := range map[string]string{
		"ag":                   "agents",
		"ctl a":                "",
		"help users p":         "password",
		"backup --no":          "--no-alerts",
		"agents --cl":          "--cluster",
		"agents --state d":     "disconnected",
		"init --role ":         "master worker",
		"init --role =":        "master worker",
		"init --role=w":        "worker",
		"init --name ":         "",
		"node -t -c x":         ":files",
		"status --home ":       ":directories",
		"ruleset check a b ":   ":files",
		"completion ":          "bash zsh fish",
		"completion bash ":     "--help",
		"agents export --home": "--home",
	} {
		text := description.ReplaceAllString(output(t, strings.Split("complete -- "+line, " ")...), "")
		if got := strings.Join(strings.Fields(text), " "); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestGrammarFor_HasOnlyTheNamedCommand(t *testing.T) {
	for _, verb := range model().Children {
		got := modelFor([]string{verb.Name}).Children
		if len(got) != 1 || got[0].Summary() != verb.Summary() || got[0].Help != verb.Help {
			t.Errorf("the grammar for %s has %d commands, starting with %s", verb.Name, len(got), got[0].Summary())
		}
	}
}

func BenchmarkParser(b *testing.B) {
	for _, word := range []string{"--help", "status", "agents", "ctl"} {
		b.Run(word, func(b *testing.B) {
			for b.Loop() {
				kong.Must(grammarFor([]string{word}))
			}
		})
	}
}
