package rulecmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/term"

	"testudo/internal/platform/terminal"
)

const promptHelp = `  :explain        show or hide the matching steps
  :all            like :explain, with every failed match
  :rule [ID]      explain why this rule does or doesn't fire; no ID stops it
  :location FILE  set the file that the lines are from
  :reset          judge the open windows of correlations, and forget the earlier lines
  :quit           exit (also Ctrl-D or Ctrl-C)
`

// maxTyped is the line length beyond which package term drops typed characters. The
// limit doesn't apply to bracketed paste.
const maxTyped = 4096

// prompt reads log lines interactively, with line editing and history.
func (s *logtestSession) prompt(in *os.File) error {
	screen, ok := s.Out.(*os.File)
	if !ok || !term.IsTerminal(int(screen.Fd())) {
		return s.tryAll(in)
	}
	s.Note("Type or paste log lines. :help lists the commands; Ctrl-D ends.")
	fd := int(in.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return fmt.Errorf("set up the terminal: %w", err)
	}
	defer term.Restore(fd, before) //nolint:errcheck // fails only if the terminal is gone
	keys := s.Interruptible(in)
	defer keys.Close()
	editor := newLineEditor(keys, screen)
	editor.SetBracketedPasteMode(true)
	defer editor.SetBracketedPasteMode(false)
	defer fmt.Fprint(screen, "\r\n")

	s.Out, s.Err = editor, editor // the editor adds the carriage returns that a raw terminal needs
	s.client.SetNotes(editor)
	return s.promptLoop(func() (string, error) {
		if width, height, err := term.GetSize(fd); err == nil && width > 0 {
			_ = editor.SetSize(width, height) // ignore the error: ReadLine reports a broken terminal
		}
		return editor.ReadLine()
	})
}

func newLineEditor(keys io.Reader, screen io.Writer) *term.Terminal {
	editor := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{keys, screen}, "log> ")
	// The line editor drops tab characters by default, but log lines may contain them.
	// Use the completion callback to insert them.
	editor.AutoCompleteCallback = func(line string, at int, key rune) (string, int, bool) {
		if key != '\t' {
			return "", 0, false
		}
		return line[:at] + "\t" + line[at:], at + 1, true
	}
	return editor
}

// promptLoop handles log lines and prompt commands until the input ends. It continues
// after an error, so that the user can fix a broken rule and try again.
func (s *logtestSession) promptLoop(readLine func() (string, error)) error {
	loaded := s.client.Stamp()
	for {
		line, err := readLine()
		switch {
		case errors.Is(err, io.EOF), strings.TrimSpace(line) == ":quit":
			return s.finish()
		case err != nil && !errors.Is(err, term.ErrPasteIndicator):
			return err
		case strings.TrimSpace(line) == "", s.command(line):
			continue
		case utf8.RuneCountInString(line) == maxTyped:
			s.Note("The prompt takes %d characters, so this line may be cut; use --file for longer ones.", maxTyped)
		}
		if line = s.joinEventLines(line); line == "" {
			continue
		}
		if now := s.client.Stamp(); !now.Equal(loaded) {
			loaded = now
			s.reset()
			s.Note("The ruleset's files have changed. Loading them; frequency rules count from zero.")
		}
		if err := s.try(line, 0); err != nil {
			s.Note("%s", terminal.OneLine(err.Error()))
		}
	}
}

// command runs line if it is a prompt command such as ":help". It returns false if line
// is a log line, even one that begins with a colon, such as "::1 - - ...".
func (s *logtestSession) command(line string) bool {
	name, argument, _ := strings.Cut(strings.TrimSpace(line), " ")
	if len(name) < 2 || name[0] != ':' || name[1] < 'a' || name[1] > 'z' {
		return false
	}
	argument = strings.TrimSpace(argument)
	switch {
	case name == ":explain" && (s.Explain || s.All), name == ":all" && s.All:
		s.Explain, s.All = false, false
		s.Note("Steps are hidden.")
	case name == ":explain", name == ":all":
		s.Explain = true
		s.All = name == ":all"
		s.Note("Steps are shown.")
	case name == ":rule" && argument == "":
		s.Rule = ""
		s.Note("No longer explaining a rule.")
	case name == ":rule":
		s.Rule = argument
		s.Note("Each answer explains why rule %s does or doesn't fire.", argument)
	case name == ":location" && argument != "":
		s.Location = argument
		s.Note("Lines are from %s.", argument)
	case name == ":reset":
		if err := s.finish(); err != nil {
			s.Note("%s", terminal.OneLine(err.Error()))
		}
		s.Note("The earlier lines are forgotten.")
	default:
		fmt.Fprint(s.Err, promptHelp)
	}
	return true
}
