package command

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"

	"github.com/alecthomas/kong"

	"testudo/internal/installation/home"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/terminal"
)

// hintPattern matches a hint: a single-quoted command in a message, such as 'testudo
// doctor'. Any package may write a hint without knowing the home directory. This file
// adds the program path and --home to hints in standard output, standard error and the
// log, so that users can paste them into a shell. A hint followed by "there" or "on
// ..." refers to another node and is left unchanged.
var hintPattern = lazyregexp.New(`'testudo ([a-z][^'\n]*)'((?: says)? (?:there|on the master|on)\b)?`)

// Hints adds the program path and --home to the commands in messages. A nil *Hints
// leaves messages unchanged.
type Hints struct {
	modelFor func(words []string) *kong.Node
	program  string // the program's path, quoted for a shell
	home     string // the home's path, quoted for a shell; "" if --home isn't needed
	isWorker func() bool
	dir      string  // like home, but never ""
	remote   *string // see Env.remoteArgs; it replaces --home
}

// verbatimVerbs print log lines, files, notes and agents' data, which must not be rewritten.
var verbatimVerbs = []string{
	"logtest", "replay", "api call", "agents data", "agents show", "config diff", "report", "sources list", "sources accept",
	"alerts list", "alerts top", "alerts show", "alerts follow", "alerts inbox", "alerts history",
	"alerts take", "alerts release", "alerts close", "alerts reopen", "alerts note",
	"coverage show", "coverage rules", "coverage accept", "coverage accepted", "coverage revoke",
}

// CompleteHints wraps e.Out and e.Err so that commands suggested in messages get the
// program path and --home. It does nothing if the selected command has no --home flag.
// modelFor returns a tree of commands that includes the command named by words.
func (e *Env) CompleteHints(run *kong.Context, modelFor func(words []string) *kong.Node) {
	value := func(flag string) any {
		if f := FindFlag(run.Selected(), flag); f != nil {
			return f.Target.Interface()
		}
		return nil
	}
	given, inHome := value("--home").(string)
	if !inHome {
		return
	}
	dir, _ := home.Locate(given)
	isWorker := sync.OnceValue(func() bool {
		return e.remoteArgs != nil || run.Selected().Name == "join" || localnode.IsWitness(dir) || localnode.MayBeWorker(dir)
	})
	e.Hints = &Hints{modelFor: modelFor, remote: e.remoteArgs, program: programName(e.Args[0]), isWorker: isWorker}
	e.Hints.SetHome(dir)
	e.Err = hintWriter{e.Err, e.Hints.Complete}
	if !slices.Contains(verbatimVerbs, run.Selected().Path()) {
		inJSON := value("--json") == true
		e.Out = hintWriter{e.Out, e.Hints.Completer(inJSON)}
	}
}

// SetHome selects the home that suggested commands refer to.
func (h *Hints) SetHome(dir string) {
	h.home = ""
	h.dir = terminal.EscapeArg(dir)
	if !IsImplied(dir) {
		h.home = h.dir
	}
}

// IsImplied reports whether dir is the default home, so that suggested commands need no
// --home. A home selected only by $TESTUDO_HOME doesn't qualify, because the variable may
// be set for this invocation alone.
func IsImplied(dir string) bool {
	usual, _ := home.Locate("")
	return dir == usual && dir == home.Default()
}

// programName returns "testudo" if that is on the PATH, or else the path by which the
// program was called.
func programName(called string) string {
	if _, err := exec.LookPath("testudo"); err != nil {
		return terminal.EscapeArg(called)
	}
	return "testudo"
}

// FlagArg returns " FLAG VALUE" for a suggested command, or "" if value is empty.
func FlagArg(flag, value string) string {
	if value == "" {
		return ""
	}
	return " " + flag + " " + terminal.EscapeArg(value)
}

// Complete adds the program path and --home to every testudo command that text
// suggests.
func (h *Hints) Complete(text string) string {
	if h == nil || !strings.Contains(text, "testudo ") {
		return text
	}
	text = strings.ReplaceAll(text, "\n  testudo ", "\n  "+h.program+" ") // an unquoted command on an indented line of its own
	return hintPattern.ReplaceAllStringFunc(text, func(hint string) string {
		parts := hintPattern.FindStringSubmatch(hint)
		command, place := parts[1], parts[2]
		isElsewhere := place != "" && (!strings.HasSuffix(place, "master") || h.isWorker())
		if isElsewhere {
			return hint
		}
		return "'" + h.program + " " + command + h.nodeFlags(command) + "'" + place
	})
}

// nodeFlags returns the flags that make a suggested command select our node, each after a space.
func (h *Hints) nodeFlags(command string) string {
	words := strings.Fields(command)
	verb, rest := FindVerb(h.modelFor(words), words)
	if slices.Contains(rest, "--help") {
		return ""
	}
	if h.remote != nil {
		if FindFlag(verb, "--url") == nil {
			return ""
		}
		return *h.remote
	}
	home := h.home
	if verb.Name == "replay" { // it has no default home
		home = h.dir
	}
	if home == "" || FindFlag(verb, "--home") == nil || slices.Contains(rest, "--home") {
		return ""
	}
	return " --home " + home
}

// Completer returns [Hints.Complete] as a function. If inJSON is set, the inserted
// paths are escaped for use inside a JSON string.
func (h *Hints) Completer(inJSON bool) func(string) string {
	if h == nil || !inJSON {
		return h.Complete
	}
	escape := func(text string) string {
		quoted, _ := json.Marshal(text) // never fails for a string
		return string(quoted[1 : len(quoted)-1])
	}
	escaped := *h
	escaped.program = escape(h.program)
	escaped.home = escape(h.home)
	escaped.dir = escape(h.dir)
	if h.remote != nil {
		escaped.remote = new(escape(*h.remote))
	}
	return escaped.Complete
}

// hintWriter is an io.Writer that adds the program path and --home to the commands
// suggested in each write; see [Hints.Complete].
type hintWriter struct {
	to       io.Writer
	complete func(string) string
}

func (w hintWriter) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.to, w.complete(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Verbatim returns standard output without the completion of hints, for text from agents and users.
func (e *Env) Verbatim() io.Writer { return withoutHints(e.Out) }

// VerbatimErr is like Verbatim, for standard error.
func (e *Env) VerbatimErr() io.Writer { return withoutHints(e.Err) }

func withoutHints(stream io.Writer) io.Writer {
	if w, ok := stream.(hintWriter); ok {
		return w.to
	}
	return stream
}

// Fd returns the underlying file descriptor, so that package terminal can detect a
// terminal.
func (w hintWriter) Fd() uintptr {
	file, _ := w.to.(*os.File)
	return file.Fd() // if w.to isn't a file, file is nil and Fd returns an invalid descriptor
}

var plainWord = lazyregexp.New(`^[\w/.+:@%-]+$`)

// QuoteArg quotes a word for a POSIX shell if necessary.
func QuoteArg(word string) string {
	if plainWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
