package editapi

import (
	"context"
	"errors"
	"fmt"
	"path"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// Never is the expiry of a silence that lasts until it is undone.
const Never = "never"

// ParseExpiry returns the time that a user's expiry stands for, or zero for Never.
func ParseExpiry(text string, now time.Time) (time.Time, error) {
	if text == Never {
		return time.Time{}, nil
	}
	at, ok := query.ParseExpiry(text, now)
	if !ok {
		return at, fmt.Errorf("the expiry %.40q is neither a duration such as 7d, a date as YYYY-MM-DD, "+
			"a time in RFC 3339, nor %s", text, Never)
	}
	if at.Unix() <= now.Unix() || at.Unix() > now.AddDate(100, 0, 0).Unix() {
		return at, errors.New("the expiry must be in the future, and within 100 years")
	}
	return at, nil
}

// invalid gives an error the code InvalidSilence, unless it has a code.
func invalid(err error) error {
	if _, ok := errcode.As(err); ok {
		return err
	}
	return errcode.New(errcode.InvalidSilence, err.Error())
}

type silenceArgs struct {
	ID      string `json:"silence_id" required:"true"`
	Version string `json:"version"`
}

// findSilence returns a silence that the user may see, if it has the requested version.
func (a *API) findSilence(ctx context.Context, c *dapi.Call, args silenceArgs) (Silence, file, error) {
	found, err := a.visibleSilences(ctx, c, args.ID)
	if err != nil {
		return Silence{}, file{}, err
	}
	if err := requireMaster(c); err != nil {
		return Silence{}, file{}, err
	}
	if len(found) == 0 || args.ID == "" {
		return Silence{}, file{}, errcode.New(errcode.UnknownSilence, nil)
	}
	s := found[0]
	if args.Version != "" && args.Version != s.Version {
		return Silence{}, file{}, errcode.New(errcode.FileChanged, s.Path)
	}
	return s, ruleFile(path.Base(s.Path)), nil
}

type expiryArgs struct {
	silenceArgs
	Expires string `json:"expires" required:"true"`
}

func (a *API) setExpiry(ctx context.Context, c *dapi.Call, args expiryArgs) (result.Result, error) {
	s, f, err := a.findSilence(ctx, c, args.silenceArgs)
	if err != nil {
		return nil, err
	}
	if s.Expires, err = ParseExpiry(args.Expires, time.Now()); err != nil {
		return nil, invalid(err)
	}
	if err := a.write(ctx, c, f, s.WriteInto(f.name, s.text), s.Version); err != nil {
		return nil, err
	}
	return result.Data(a.readSilence(f))
}

func (a *API) removeSilence(ctx context.Context, c *dapi.Call, args silenceArgs) (result.Result, error) {
	s, f, err := a.findSilence(ctx, c, args)
	if err != nil {
		return nil, err
	}
	if err := a.checkChange(c, f, f.replace); err != nil {
		return nil, err
	}
	if err := a.cfg.Ruleset.DeleteText(c, f.path, a.unchanged(f, s.Version)); err != nil {
		return nil, err
	}
	return result.Data(s)
}

// Expired returns the expired silences that the master should delete, and the time at which the next
// one expires, or zero. next is in the past if a silence has expired by the wall clock, but not by the trusted time.
func (a *API) Expired() (expired []Silence, next time.Time, _ error) {
	files, err := a.silenceFiles()
	for _, f := range files {
		switch s := a.readSilence(f); {
		case s.ReadOnly != "": // the mount would restore the file
		case s.HasExpiredAt(a.cfg.Clock.Earliest()) && a.correctionOf(&s) == 0:
			expired = append(expired, s)
		case s.ExpiresBefore(next):
			next = s.Expires
		}
	}
	return expired, next, err
}

// DeleteExpired deletes a silence that Expired has returned. It fails with errcode.FileChanged if a
// user has prolonged or undone it meanwhile.
func (a *API) DeleteExpired(s *Silence) error {
	f := ruleFile(path.Base(s.Path))
	return a.cfg.Ruleset.DeleteText(new(dapi.Call), s.Path, a.unchanged(f, s.Version))
}

// Misdated returns the silences that a wrong clock has made last too long, or end early.
func (a *API) Misdated() (misdated []Silence) {
	files, _ := a.silenceFiles() // Expired returns the error
	for _, f := range files {
		if s := a.readSilence(f); a.correctionOf(&s) != 0 {
			misdated = append(misdated, s)
		}
	}
	return misdated
}

func (a *API) correctionOf(s *Silence) time.Duration {
	if s.OrEarlier || s.Expires.IsZero() || s.ReadOnly != "" {
		return 0
	}
	return a.cfg.Clock.Correction(s.Created, s.Expires)
}

// Redate lets a silence that Misdated has returned last as long as its author meant. It fails like
// DeleteExpired.
func (a *API) Redate(ctx context.Context, s *Silence) error {
	f := ruleFile(path.Base(s.Path))
	correction := a.correctionOf(s)
	s.Created = s.Created.Add(correction)
	s.Expires = s.Expires.Add(correction)
	own := &dapi.Call{Permissions: rbac.All()}
	return a.cfg.Ruleset.PutText(ctx, own, s.Path, s.WriteInto(f.name, s.text), a.unchanged(f, s.Version))
}
