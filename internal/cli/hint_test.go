package cli

import (
	"encoding/json"
	"go/scanner"
	"go/token"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"testudo/internal/testkit/long"
)

func model() *kong.Node { return kong.Must(new(root)).Model.Node }

func TestHints(t *testing.T) {
	worker := false
	h := &hints{root: model(), program: "./t", home: "/h", isWorker: func() bool { return worker }}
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
		if got := h.complete(c.text); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestHints_SurviveJSONAndShell(t *testing.T) {
	const dir = `/my "home"/it's $HOME\ & *;#~(blå)`
	h := &hints{root: model(), program: "printf %s,", home: escapeArg(dir)}
	var hint string
	if err := json.Unmarshal([]byte(h.completer(true)(`"'testudo doctor'"`)), &hint); err != nil {
		t.Fatal(err)
	}
	got, err := exec.Command("sh", "-c", hint[1:len(hint)-1]).Output()
	if err != nil || string(got) != "doctor,--home,"+dir+"," {
		t.Errorf("%s gives %s, %v", hint, got, err)
	}
}

// Every testudo command that a message suggests must be valid. It must also be in
// single quotes, so that hint.go can add the program path and --home.
func TestMessagesNameRealCommands(t *testing.T) {
	long.Only(t)
	mention := regexp.MustCompile(`('|[^ ] |  |[("])testudo ([a-z](?: ?[^ '"\n])*)`)
	formatVerb := regexp.MustCompile(`%(\[\d\])?[sdv]`)
	verbs, count := model(), 0
	parsed := map[string]error{} // by command, because each parse builds the whole grammar
	eachString(t, func(file, text string) {
		if file == "../cli/completion.go" || file == "../analysis/respond/firewall/nft.go" || file == "../installation/config/reference.go" || strings.HasPrefix(text, "<!--") {
			return // skip text for generated files and other programs
		}
		for _, m := range mention.FindAllStringSubmatch(text, -1) {
			count++
			command := m[2]
			words := strings.Fields(formatVerb.ReplaceAllString(command, "2000"))
			verb, _ := findVerb(verbs, words)
			if _, ok := parsed[command]; !ok {
				e := &env{out: io.Discard, err: io.Discard, args: append([]string{"testudo"}, words...)}
				_, parsed[command] = e.parse(new(root))
			}
			switch err := parsed[command]; {
			case err != nil:
				t.Errorf("%s: testudo %s: %v", file, m[2], err)
			case verb.Hidden || verb.Parent.Hidden:
				t.Errorf("%s: testudo %s isn't in the help", file, m[2])
			case m[1] == "'" && strings.Contains(m[2], "--home %"):
				t.Errorf("%s: testudo %s: leave --home out; hint.go adds and quotes it", file, m[2])
			case m[1] != "'" && m[1] != "  " && findFlag(verb, "--home") != nil:
				t.Errorf("%s: testudo %s: put it in single quotes, so that hint.go adds --home", file, m[2])
			}
		}
	})
	if count < 50 {
		t.Errorf("found only %d commands", count)
	}
}

// eachString calls f for each string literal in non-test code that contains "testudo ".
func eachString(t *testing.T, f func(file, text string)) {
	err := filepath.WalkDir("..", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") || strings.HasPrefix(file, "../testkit") {
			return err
		}
		source, err := os.ReadFile(file)
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile(file, -1, len(source)), source, nil, 0)
		for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
			if text, err := strconv.Unquote(literal); err == nil && strings.Contains(text, "testudo ") {
				f(file, text)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
