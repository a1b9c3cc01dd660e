package sigmarefresh

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/analysis/author/sigmaimport"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/credential"
	"testudo/internal/platform/download"
	"testudo/internal/platform/download/weburl"
	"testudo/internal/platform/sorted"
)

const (
	timeout  = 5 * time.Minute
	maxBytes = 32 << 20 // of the archive
)

// archive is the last download. The master keeps it, so that it can compare the release with the home
// although the server answers "not modified".
type archive struct {
	url     string
	version download.Version
	content []byte
}

// refusal is the error for a release that isn't installed.
type refusal struct{ reason, remedy string }

func (r *refusal) Error() string { return r.reason }

const (
	checkURL    = "Check sigma.url in " + layout.Settings + ", and that the master reaches the server."
	checkChoice = "Check sigma.url, sigma.level and sigma.status in " + layout.Settings + "."
)

// remedyFor returns what to do about a failed check.
func remedyFor(err error) string {
	remedy := checkURL
	if refused, ok := errors.AsType[*refusal](err); ok {
		remedy = refused.remedy
	}
	return remedy + " The master keeps trying."
}

// check downloads the release, and installs it if it differs from the directory and is plausible.
func (r *Refresher) check(ctx context.Context, settings Settings, now time.Time) error {
	if err := r.download(ctx, settings); err != nil {
		return err
	}
	server := weburl.Server(r.archive.url)
	update, err := r.plan(ctx, settings)
	if err != nil {
		return fmt.Errorf("the release from %s is refused: %w", server, err)
	}
	review, err := update.Review(settings.Ruleset)
	if err != nil {
		return err
	}
	if s := r.current(); !s.holdsBack(update) {
		if err := judge(review, settings.MinRules); err != nil {
			return fmt.Errorf("the release from %s is refused: %w", server, err)
		}
		if err := r.install(ctx, review, server); err != nil {
			return err
		}
	}

	return r.change(ctx, func(s *state) {
		s.Settings = settings.digest()
		s.Server = server
		s.Checked = now
		if review.IsEmpty() || !s.holdsBack(update) {
			s.describe(review, now)
		}
	})
}

// download brings r.archive up to date.
func (r *Refresher) download(ctx context.Context, settings Settings) (err error) {
	url := settings.URL.Reveal()
	if settings.URLFile != "" {
		if url, err = credential.ReadSecret(settings.URLFile); err != nil {
			return &refusal{"read sigma.url_file: " + err.Error(), "Write the URL into that file, and let the node's user read it."}
		}
	}
	if url != r.archive.url {
		r.archive = archive{}
	}
	var body bytes.Buffer
	client := download.Client{Transport: r.cfg.Transport, MaxBytes: maxBytes, Timeout: timeout}
	result, err := client.Get(ctx, url, r.archive.version, &body)
	if err == nil && !result.IsUnchanged {
		r.archive = archive{url: url, version: result.Version, content: body.Bytes()}
	}
	return err
}

// plan compares the archive with the directory.
func (r *Refresher) plan(ctx context.Context, settings Settings) (*sigmaimport.Update, error) {
	release, err := sigmaimport.Unpack(ctx, r.archive.content)
	if err != nil {
		r.archive = archive{} // it may have been damaged on its way
		return nil, reword(err, checkURL)
	}
	s := r.current()
	update, err := release.Plan(sigmaimport.Options{
		Choice:  sigmaimport.Choice{Level: settings.Level, Statuses: settings.Status},
		Home:    r.cfg.Home,
		Name:    settings.Name,
		Replace: s.Dir == settings.Dir(),
	})
	if err != nil {
		return nil, reword(err, checkChoice)
	}
	return update, nil
}

// reword replaces the advice in an error of the importer, which is meant for its command.
func reword(err error, remedy string) error {
	refused, hasAdvice := errors.AsType[*sigmaimport.Refusal](err)
	switch {
	case hasAdvice:
		return &refusal{refused.Reason, remedy}
	case errors.Is(err, sigmaimport.ErrNoArchive):
		return &refusal{"it is no ZIP or tar archive, but perhaps an error page", remedy}
	case errors.Is(err, sigmaimport.ErrUnrelated):
		return &refusal{err.Error(), "To keep both, set sigma.name to another name. Otherwise " + removeDir}
	}
	return &refusal{err.Error(), remedy}
}

// judge returns a *refusal if an update looks like an accident, or would double an import.
func judge(r *sigmaimport.Review, minRules int) error {
	for _, name := range sorted.Keys(r.Doubles) {
		if count := r.Doubles[name]; 2*count > r.Chosen {
			return &refusal{
				fmt.Sprintf("%s/%s already has %d of its %d rules", layout.SigmaDir, name, count, r.Chosen),
				"To let the master take that directory over, set sigma.name to " + name + ", and sigma.level and sigma.status as for its import. Or " + removeDir,
			}
		}
	}
	const awaitRelease = "Tell the release's publisher, or wait for the next release."
	const lowerMinimum = "If that is right, set sigma.min_rules in " + layout.Settings + " to a lower number than the release's."
	offered := r.Chosen + r.NotChosen.Level + r.NotChosen.Status
	switch {
	case r.Broken > offered:
		return &refusal{fmt.Sprintf("%d of its files are broken, and only %d rules aren't", r.Broken, offered), awaitRelease}
	case r.Displaced != "":
		return &refusal{"with it, " + r.Displaced + " would no longer load", "The release may be too large. " + checkChoice}
	case r.After == 0 && r.Excluded > 0:
		return &refusal{"nodes wouldn't load " + r.Dir, "In <ruleset> of ossec.conf, add <rule_dir>etc/rules</rule_dir>, or remove the <rule_exclude>."}
	case r.After == 0:
		return &refusal{"none of its rules loads", checkChoice + " With a copy of the release, 'testudo ruleset import FILE --dry-run' says why a rule is left out."}
	case r.After < minRules:
		return &refusal{fmt.Sprintf("%d of its rules load, but sigma.min_rules is %d", r.After, minRules), lowerMinimum}
	case minRules == 0 && 2*r.After < r.Before:
		return &refusal{fmt.Sprintf("%d of its rules load, but %d are in use", r.After, r.Before), lowerMinimum}
	}
	return nil
}

// install writes the update as one entry of the history, unless it is empty or has been rolled back.
func (r *Refresher) install(ctx context.Context, review *sigmaimport.Review, server string) error {
	if review.IsEmpty() {
		return r.begin(ctx, review)
	}
	r.writing.Lock()
	defer r.writing.Unlock()
	if s := r.current(); s.holdsBack(review.Update) {
		return nil
	}
	if err := r.begin(ctx, review); err != nil {
		return err
	}
	err := review.Apply(ctx, func(ctx context.Context) func(paths ...string) {
		done := r.cfg.Announce(ctx, "Sigma rules from "+server)
		return func(paths ...string) { done(ctx, paths) }
	})
	if err != nil {
		return &refusal{"write " + review.Dir + ": " + err.Error(), "Check the free space and the permissions of " + layout.RulesDir + "."}
	}
	r.cfg.Log.Info("Updated the Sigma rules in "+review.Dir+": "+review.Counts()+".", slog.String("from", server), slog.Int("active", review.Active))
	return nil
}

// begin commits that the directory is about to get a release, unless it has had that one before.
func (r *Refresher) begin(ctx context.Context, review *sigmaimport.Review) error {
	if s := r.current(); s.Dir == review.Dir && s.Release == review.Release {
		return nil
	}
	for _, f := range rulesOf(review).Problems {
		r.cfg.Log.Warn("A file of the downloaded Sigma rules isn't used.", slog.String("file", f.File), slog.String("reason", f.Reason))
	}
	return r.change(ctx, func(s *state) {
		if s.Dir != review.Dir {
			*s = state{Dir: review.Dir}
		}
		s.Release = review.Release
		s.IsRolledBack = false
	})
}

// describe records the directory as an update has left it.
func (s *state) describe(review *sigmaimport.Review, now time.Time) {
	files := review.Result()
	if files != s.Files || s.Updated.After(now) {
		s.Updated = now
	}
	s.Files = files
	s.onDisk = files
	s.Rules = rulesOf(review)
}
