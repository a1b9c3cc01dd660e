package cli

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/alecthomas/kong"

	"testudo/internal/installation/home"
)

// A hint is a command in a message, in single quotes: see 'testudo doctor'. Any package
// may write one without knowing the home. This file completes hints on their way to
// standard output, standard error and the log, so that they work as pasted. A hint for
// another node is followed by "there" or "on ...", and stays as it is.
var hintPattern = regexp.MustCompile(`'testudo ([a-z][^'\n]*)'((?: says)? (?:there|on the master|on)\b)?`)

// hints completes hints. A nil *hints leaves them.
type hints struct {
	root     *kong.Node
	program  string // quoted for a shell
	home     string // quoted for a shell; "" if commands find the home by themselves
	isWorker func() bool
}

// completeHints makes the streams complete hints, if the chosen verb works in a home.
func (e *env) completeHints(run *kong.Context) {
	value := func(flag string) any {
		if f := findFlag(run.Selected(), flag); f != nil {
			return f.Target.Interface()
		}
		return nil
	}
	given, inHome := value("--home").(string)
	if !inHome {
		return
	}
	dir, _ := home.Locate(given)
	e.hints = &hints{root: run.Model.Node, program: programName(e.args[0]), isWorker: sync.OnceValue(func() bool { return isWorker(dir) })}
	// $TESTUDO_HOME doesn't make --home needless: it may be set for this command only.
	if usual, _ := home.Locate(""); dir != home.Installed || dir != usual {
		e.hints.home = escapeArg(dir)
	}
	e.err = hintWriter{e.err, e.hints.completer(false)}
	if run.Selected().Name != "logtest" { // which prints parts of arbitrary log lines
		e.out = hintWriter{e.out, e.hints.completer(value("--json") == true)}
	}
}

// programName returns the word that starts this program in the user's shell.
func programName(called string) string {
	if _, err := exec.LookPath("testudo"); err != nil {
		return escapeArg(called)
	}
	return "testudo"
}

var shellSpecial = regexp.MustCompile(`[^\w/.+:@%,\x{80}-\x{10FFFF}-]`)

// escapeArg quotes a word for a shell with backslashes, because quotes delimit the hint.
func escapeArg(word string) string { return shellSpecial.ReplaceAllString(word, `\$0`) }

// complete returns a text with its hints completed.
func (h *hints) complete(text string) string {
	if h == nil || !strings.Contains(text, "testudo ") {
		return text
	}
	text = strings.ReplaceAll(text, "\n  testudo ", "\n  "+h.program+" ") // a whole command on an indented line
	return hintPattern.ReplaceAllStringFunc(text, func(hint string) string {
		parts := hintPattern.FindStringSubmatch(hint)
		command, place := parts[1], parts[2]
		if place != "" && (!strings.HasSuffix(place, "master") || h.isWorker()) {
			return hint
		}
		verb, rest := findVerb(h.root, strings.Fields(command))
		if h.home != "" && findFlag(verb, "--home") != nil && !slices.Contains(rest, "--home") {
			command += " --home " + h.home
		}
		return "'" + h.program + " " + command + "'" + place
	})
}

// completer returns complete, for plain text or for the strings in JSON.
func (h *hints) completer(inJSON bool) func(string) string {
	if h == nil || !inJSON {
		return h.complete
	}
	escape := func(text string) string {
		quoted, _ := json.Marshal(text) // never fails for a string
		return string(quoted[1 : len(quoted)-1])
	}
	return (&hints{h.root, escape(h.program), escape(h.home), h.isWorker}).complete
}

// hintWriter completes the hints in each write.
type hintWriter struct {
	w        io.Writer
	complete func(string) string
}

func (w hintWriter) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.w, w.complete(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Fd lets package screen see a terminal behind the writer.
func (w hintWriter) Fd() uintptr {
	file, _ := w.w.(*os.File)
	return file.Fd() // invalid for nil
}
