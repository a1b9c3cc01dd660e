package ctl

import (
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/feature/confighistory"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// History sends a request about the master's history of changes.
func (c *Client) History(ctx context.Context, request confighistory.Request) (confighistory.Report, error) {
	if !c.IsRemote() {
		request.Account = Account()
	}
	return Send(ctx, c, confighistory.Command, request)
}

// announceTime limits how long the history may delay a command that writes files.
const announceTime = 5 * time.Second

// Writing tells the master that this command is about to change files, so that the history
// doesn't take the change for a file edit. Call done with their paths. Writing has no effect on a
// worker.
func (c *Client) Writing(ctx context.Context) (done func(paths ...string)) {
	id := rand.Text()
	send := func(op string, paths []string) error {
		ctx, cancel := context.WithTimeout(ctx, announceTime)
		defer cancel()
		_, err := c.History(ctx, confighistory.Request{Op: op, ID: id, Paths: paths})
		return err
	}
	err := send(confighistory.OpWriting, nil)
	return func(paths ...string) {
		if err == nil {
			_ = send(confighistory.OpWrote, paths) // the change is recorded in any case
		} else if errcode.Has(err, errcode.NotRunning) && len(paths) > 0 {
			_ = confighistory.WroteOffline(c.home, Account(), paths) // likewise
		}
	}
}

// An entry's row names at most maxNamed files, and only as many as fit in maxNamesWidth bytes.
const (
	maxNamed      = 3
	maxNamesWidth = 80
)

// HistoryText formats the answer to confighistory.OpList.
func HistoryText(r confighistory.Report, width int) string {
	rows := make([][]string, len(r.Entries))
	shortened := false
	lacksAccount := false
	for i, e := range r.Entries {
		lacksAccount = lacksAccount || e.By == confighistory.Author{Kind: confighistory.ByCommand}
		text, more := filesText(e.Files)
		shortened = shortened || more > 0 && e.By.Kind != confighistory.ByStart
		if e.By.Kind == confighistory.ByStart {
			text = "the history begins"
		} else if e.Note != "" {
			text = strings.TrimSuffix(e.Note+": "+text, ": ")
		}
		rows[i] = []string{strconv.Itoa(e.Number), e.Time.Local().Format(time.DateTime), authorText(e.By), text}
	}
	text := terminal.Table([]terminal.Column{
		{Title: "entry", Right: true},
		{Title: "when"},
		{Title: "by"},
		{Title: "what"},
	}, rows, width)
	if shortened {
		text += "--json names all files of each entry.\n"
	}
	if lacksAccount {
		text += "'testudo alerts list location:testudo-record' shows who ran a local command.\n"
	}
	if r.Older > 0 {
		text += fmt.Sprintf("%d older entries aren't shown; --limit 0 shows all.\n", r.Older)
	} else if r.Dropped > 0 {
		text += fmt.Sprintf("Entries before %d are gone (history.entries and history.bytes in etc/testudo.yaml).\n", r.Dropped+1)
	}
	return text + notesText(r)
}

// filesText names the first files, at least one, and returns how many it leaves out.
func filesText(files []confighistory.File) (text string, more int) {
	for i, f := range files {
		switch next := fileText(f); {
		case i == 0:
			text = next
		case i < maxNamed && len(text)+len(next) <= maxNamesWidth:
			text += ", " + next
		default:
			return fmt.Sprintf("%s, and %d more", text, len(files)-i), len(files) - i
		}
	}
	return text, 0
}

func fileText(f confighistory.File) string {
	if f.TooLarge {
		return f.Action + " " + f.Path + " (too large to keep)"
	}
	return f.Action + " " + f.Path
}

func authorText(by confighistory.Author) string {
	if by.Kind == confighistory.ByRollback && by.User != "" {
		return "rollback by API user " + by.User
	}
	text := map[string]string{
		confighistory.ByStart:    "-",
		confighistory.ByEdit:     "file edit",
		confighistory.ByOffline:  "file edit, found at start",
		confighistory.ByAPI:      "API user " + by.User,
		confighistory.ByCommand:  "local command",
		confighistory.ByRollback: "rollback",
		confighistory.ByMount:    "mounted file",
		confighistory.ByExpiry:   "expiry",
		confighistory.ByDownload: "download",
	}[by.Kind]
	if by.Account != "" {
		text += " by " + printable(by.Account)
	}
	return text
}

func notesText(r confighistory.Report) (text string) {
	for _, path := range sorted.Keys(r.Held) {
		reason := r.Held[path]
		if !strings.HasPrefix(reason, path+":") {
			reason = path + ", " + reason
		}
		text += printable("Held back, and not in the history: "+reason) + "\n"
	}
	for _, note := range r.Notes {
		text += printable(note) + "\n"
	}
	return text
}

// DiffText formats the answer to confighistory.OpDiff or confighistory.OpPlan.
func DiffText(r confighistory.Report) string {
	title := r.Summary
	for _, e := range r.Entries {
		title += ", " + e.Time.Local().Format(time.DateTime) + ", " + authorText(e.By)
	}
	if len(r.Files) == 0 {
		return printable(title) + ": no file differs.\n"
	}
	return printable(title) + "\n" + r.Diff + notesText(r)
}

// RollbackText formats the answer to confighistory.OpRollback.
func RollbackText(r confighistory.Report) string {
	text := printable(r.Summary) + "\n"
	for _, f := range r.Files {
		text += "  " + printable(fileText(f)) + "\n"
	}
	return text + notesText(r)
}
