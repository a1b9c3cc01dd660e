package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/platform/screen"
)

// benchAPICmd benchmarks the HTTP API.
type benchAPICmd struct {
	Count    int           `default:"100000" help:"Number of registered agents."`
	Clients  []int         `default:"1,10" help:"Numbers of concurrent clients to measure."`
	Crowd    int           `default:"1000" help:"Number of clients in the test of many open connections; 0 skips it."`
	Pagers   int           `default:"20" help:"Number of clients that page through all agents; 0 skips that test."`
	Duration time.Duration `default:"3s" help:"How long each call is measured."`
	Dir      string        `placeholder:"DIR" help:"Put the homes below this directory. Keep the path short: socket paths have a length limit."`
	JSON     bool          `name:"json" help:"Write JSON."`

	URL          string `name:"url" placeholder:"URL" help:"Measure this running Testudo or Wazuh node instead of a new cluster. It needs an active agent 001, and no limit on requests per minute."`
	User         string `default:"wazuh" help:"With --url: the API user."`
	PasswordFile string `placeholder:"FILE" help:"With --url: a file with the user's password."`
	CA           string `name:"ca" placeholder:"FILE" help:"With --url: the certificate to trust."`
}

// Validate checks the ranges of the flags.
func (c *benchAPICmd) Validate() error {
	if c.Count < 1 || c.Crowd < 0 || c.Pagers < 0 || len(c.Clients) == 0 || slices.Min(c.Clients) < 1 || c.Duration <= 0 {
		return errors.New("--count and --clients must be at least 1, --crowd and --pagers not negative, --duration positive")
	}
	if (c.URL == "") != (c.PasswordFile == "") {
		return errors.New("--url and --password-file must be given together")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchAPICmd) Run(e *env) error {
	s := screen.New(e.err)
	o := bench.APIOptions{
		Agents: c.Count, Clients: c.Clients, Crowd: c.Crowd, Pagers: c.Pagers, Time: c.Duration, Dir: c.Dir,
		Progress: func(text string) { s.Linef("%s", text) },
	}
	if c.URL != "" {
		password, err := os.ReadFile(c.PasswordFile)
		if err != nil {
			return fmt.Errorf("bench api: %w", err)
		}
		o.Remote = bench.APITarget{URL: strings.TrimSuffix(c.URL, "/"), CAFile: c.CA, User: c.User, Password: strings.TrimRight(string(password), "\r\n")}
	}
	report, err := bench.API(e.ctx, o)
	if err != nil {
		return fmt.Errorf("bench api: %w", err)
	}
	if c.JSON {
		return writeJSON(e.out, report)
	}
	_, err = fmt.Fprint(e.out, report.Table(screen.New(e.out).Width()))
	return err
}
