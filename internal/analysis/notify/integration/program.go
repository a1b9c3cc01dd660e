package integration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/child"
)

const maxRepeatPause = 15 * time.Minute

// run starts the program for one alert. Its arguments are the file with the alert, the
// API key, the hook URL, "debug" and the file with the options; each may be empty. Later
// releases add the timeout in seconds and the number of retries.
func (i *integration) run(ctx context.Context, command []string, a *forward.Alert) error {
	text := a.Record + "\n"
	if !i.IsJSON() {
		text = assignments(a, i.MaxLog)
	}
	c, err := readCredentials(i.Integration)
	if err != nil {
		return forward.Unavailable(err, 0)
	}
	if err := atomicfile.MakeDirs(i.o.Home, layout.NotifyPositions, 0o750); err != nil {
		return forward.Unavailable(err, 0)
	}
	if err := i.markProgram(); err != nil {
		return forward.Unavailable(err, 0)
	}
	base := fmt.Sprintf("%s/%s-%d-%d", layout.NotifyPositions, i.Name, time.Now().Unix(), rand.Int32()) //nolint:gosec // in a private directory
	defer func() {
		// Ignore errors: the node deletes leftover files at its next start.
		_ = i.o.Home.Remove(base + ".alert")
		_ = i.o.Home.Remove(base + ".options")
	}()
	err = i.o.Home.WriteFile(base+".alert", []byte(text), 0o600)
	var options string
	if err == nil && i.Options != "" {
		options = filepath.Join(i.home, base+".options")
		err = i.o.Home.WriteFile(base+".options", []byte(i.Options.Reveal()+"\n"), 0o600)
	}
	if err != nil {
		return forward.Unavailable(err, 0)
	}
	p := forward.Program{Dir: i.home, Timeout: i.Timeout, Secrets: c.secrets, Env: child.Environment(i.Environment...)}
	key, hook := c.apiKey, c.hookURL
	if i.Secrets != config.SecretsInArguments {
		p.Env = append(p.Env, keyVariable+"="+key, hookVariable+"="+hook)
		key, hook = "", ""
	}
	command = append(command, filepath.Join(i.home, base+".alert"), key, hook)
	p.Args = slices.Concat(command, i.lastArguments(options))
	if err = p.Run(ctx); err == nil {
		return nil
	}
	// The program's service may be down. Repeat ever more rarely, because a failing run may
	// have effects: Wazuh's program for VirusTotal raises an alert each time.
	return forward.Ambiguous(err, min(time.Since(a.Time)/4, maxRepeatPause))
}

// lastArguments returns the arguments that follow the hook URL.
func (i *integration) lastArguments(options string) []string {
	args := []string{"", options}
	if i.o.Release.Get().PassesIntegrationLimits() {
		args = append(args, strconv.Itoa(int(i.Timeout/time.Second)), strconv.Itoa(i.Retries))
	}
	if i.o.Debug() {
		args[0] = "debug"
		return args
	}
	return append(args, "> /dev/null 2>&1") // Wazuh passes this text as an argument
}

// assignments formats an alert as shell variable assignments, which older integration
// scripts source. Values are sanitised so that they can't break out of their quotes.
func assignments(a *forward.Alert, maxLog int) string {
	root := a.Tree()
	log := []byte(root.Get("full_log").Text())
	if len(log) >= maxLog {
		log = append(log[:maxLog-len("...")], "..."...)
	}
	for n, c := range log {
		switch {
		case c == '\\':
			log[n] = '/'
		case c == ';':
			log[n] = ','
		case c < ' ' || c > 'z' || strings.IndexByte("'`\"!$", c) >= 0:
			log[n] = ' '
		}
	}
	address := []byte(root.Get("data").Get("srcip").Text())
	for n, c := range address {
		if c < '.' || c > 'z' || c == '\\' || c == '`' {
			address[n] = ' '
		}
	}
	unquote := strings.NewReplacer("'", " ", "\n", " ").Replace
	text := fmt.Sprintf("alertdate='%s'\nalertlocation='%s'\nruleid='%d'\nalertlevel='%d'\nruledescription='%s'\nalertlog='%s'\nsrcip='%s'",
		a.Stamp, unquote(a.Location), a.RuleID, a.Level, unquote(a.Description), log, address)
	if a.Credit() != "" {
		text += fmt.Sprintf("\nsigmaid='%s'\nsigmaauthor='%s'", unquote(a.SigmaID), unquote(a.SigmaAuthor))
	}
	return text
}
