package daily

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/openfile"
)

// Chain is the result of verifying one kind of file, such as alerts.json.
type Chain struct {
	Name     string   `json:"name"`
	First    string   `json:"first,omitempty"` // first and last day with a checksum, as YYYY-MM-DD
	Last     string   `json:"last,omitempty"`
	Days     int      `json:"days"`     // days with a checksum
	Unsigned int      `json:"unsigned"` // days with files that no checksum covers, such as today
	Restarts []string `json:"restarts"` // checksum files that begin a new chain although earlier ones exist
	Problems []string `json:"problems"`
}

// Verify checks the alerts, archives and firewall logs of a home against their checksums,
// and checks the chain that links each checksum file to the previous one. It skips the days
// before since, and the kinds of files that the home doesn't have. It is safe to call while
// a node is running.
func Verify(ctx context.Context, home string, since time.Time) ([]Chain, error) {
	chains := []Chain{}
	for _, s := range analysisSeries {
		days, _, err := s.list(home)
		if err != nil {
			return nil, err
		}
		if len(days) > 0 {
			chains = append(chains, verifySeries(ctx, home, days, dateOf(since)))
		}
	}
	return chains, ctx.Err()
}

func verifySeries(ctx context.Context, home string, days []*day, since time.Time) Chain {
	c := Chain{Name: filepath.Base(days[0].Current), Restarts: []string{}, Problems: []string{}}
	order, err := dayfile.Series(days[0].series).Order(filepath.Join(home, days[0].Dir))
	if err != nil {
		c.fail("the order of the files can't be read: %v", err)
		return c
	}
	today := dayInUse(days, order)
	isSigned := func(d *day) bool { return d.signed && !d.date.After(today) }
	for i, d := range days {
		// If the clock has returned to a signed day, the day's checksum doesn't cover its later files.
		signedParts := slices.IndexFunc(d.parts, func(p part) bool { return slices.Contains(order.Late, d.id(p)) })
		if d.signed && signedParts >= 0 && !d.date.Before(since) {
			c.Unsigned++
			c.verifyCompressed(ctx, home, d.with(d.parts[signedParts:]...))
			d.parts = d.parts[:signedParts]
		}
		switch {
		case d.date.Before(since) || ctx.Err() != nil:
		case d.signed:
			c.Last = d.date.Format(time.DateOnly)
			c.Days++
			if c.Days == 1 {
				c.First = c.Last
			}
			c.verifyDay(ctx, home, d, chainBefore(d, days[:i], today))
		case slices.ContainsFunc(days[:i], isSigned) && slices.ContainsFunc(days[i:], isSigned):
			c.fail("%s has no checksum file", d.name(d.date, 0))
		default:
			c.Unsigned++
			c.verifyCompressed(ctx, home, d)
		}
	}
	return c
}

// dayInUse returns the date of the latest day from which the clock hasn't gone back.
func dayInUse(days []*day, order dayfile.Order) time.Time {
	for _, d := range slices.Backward(days) {
		isInOrder := len(d.parts) > 0 && !order.IsMoved(d.lastID())
		if isInOrder || len(order.Moved) == 0 {
			return d.date
		}
	}
	return days[len(days)-1].date
}

// chainBefore returns the signed days to which d can be chained. A future day is chained only to other
// future days, because it outlives the day that preceded it.
func chainBefore(d *day, earlier []*day, today time.Time) []*day {
	return slices.DeleteFunc(slices.Clone(earlier), func(e *day) bool {
		isOtherChain := d.date.After(today) && !e.date.After(today)
		return !e.signed || isOtherChain
	})
}

// verifyCompressed checks the compressed files of a day without a checksum file against the
// checksums that gzip has stored in them.
func (c *Chain) verifyCompressed(ctx context.Context, home string, d *day) {
	for _, p := range d.parts {
		if p.plain { // the compressed file may be the remains of a crash
			continue
		}
		name := d.name(d.date, p.number) + ".gz"
		err := readCompressed(filepath.Join(home, name), func(text io.Reader) error { return pass(ctx, nil, text) })
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			c.fail("%s is truncated, damaged or unreadable: %v", name, err)
		}
	}
}

func (c *Chain) fail(format string, args ...any) {
	c.Problems = append(c.Problems, fmt.Sprintf(format, args...))
}

// verifyDay verifies a day that has a checksum file. earlier lists the signed days before
// it.
func (c *Chain) verifyDay(ctx context.Context, home string, d *day, earlier []*day) {
	name := d.sumName(d.date)
	f, err := readSumFile(filepath.Join(home, name))
	if err != nil {
		c.fail("%s can't be read: %v", name, err)
		return
	}
	switch actual, err := sumFiles(ctx, nil, home, d.names()...); {
	case err != nil:
		c.fail("can't %v", err)
	case f.current.matches(actual), len(d.parts) == 0 && f.current.matches(noSums):
	case len(d.parts) == 0:
		c.fail("%s is missing", d.name(d.date, 0))
	default:
		c.fail("%s doesn't match the checksum in %s", strings.Join(d.names(), " + "), filepath.Base(name))
	}
	if len(earlier) == 0 { // don't check the chain for the first day: older days may have been deleted on purpose
		return
	}
	if f.chained.matches(noSums) {
		c.Restarts = append(c.Restarts, name)
		return
	}
	// Compare only the end of the name, because old Wazuh versions wrote absolute paths.
	i := slices.IndexFunc(earlier, func(e *day) bool { return strings.HasSuffix(f.chained.name, e.sumName(e.date)) })
	if i < 0 {
		c.fail("%s is chained to %q, which is missing", name, f.chained.name)
		return
	}
	previous := d.sumName(earlier[i].date)
	if actual, err := sumFiles(ctx, nil, home, previous); err != nil {
		c.fail("can't %v", err)
	} else if !f.chained.matches(actual) {
		c.fail("%s doesn't match the chained checksum in %s", previous, filepath.Base(name))
	}
}

func readSumFile(path string) (sumFile, error) {
	file, _, err := openfile.Regular(os.OpenFile, path)
	if err != nil {
		return sumFile{}, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, 16<<10))
	if err != nil {
		return sumFile{}, err
	}
	return parseSumFile(string(text))
}
