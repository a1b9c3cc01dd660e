package daily

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/throttle"
)

// sums holds the MD5, SHA-1 and SHA-256 checksums of some files, in hexadecimal.
type sums [3]string

var (
	labels = [...]string{"MD5 ", "SHA1", "SHA256"}
	noSums = sums{"none", "none", "none"} // stands for a file that doesn't exist
)

// sumFiles returns the checksums of the concatenated, uncompressed content of files.
func sumFiles(ctx context.Context, p *throttle.Pacer, home string, names ...string) (s sums, err error) {
	digest := NewDigest()
	add := func(text io.Reader) error { return pass(ctx, p, text, digest.stages()...) }
	for _, name := range names {
		if err := readContent(filepath.Join(home, name), add); err != nil {
			return s, fmt.Errorf("read %s: %w", name, err)
		}
	}
	return digest.sums(), nil
}

func (d *day) names() []string {
	names := make([]string, len(d.parts))
	for i, p := range d.parts {
		names[i] = d.name(d.date, p.number)
	}
	return names
}

// sumFile is the content of a .sum file.
type sumFile struct {
	current section // checksums of all of the day's files; named after the first file, without its extension
	chained section // checksums of the previous .sum file
}

type section struct {
	name string
	sums sums
}

const (
	currentTitle = "Current checksum:\n"
	chainedTitle = "Chained checksum:\n"
)

func (f sumFile) String() string {
	return currentTitle + f.current.String() + "\n" + chainedTitle + f.chained.String() + "\n"
}

func (s section) String() string {
	var text strings.Builder
	for i, label := range labels {
		fmt.Fprintf(&text, "%s (%s) = %s\n", label, s.name, s.sums[i])
	}
	return text.String()
}

var (
	sumLine    = lazyregexp.New(`(?m)^(MD5 |SHA1|SHA256) \((.+)\) = ([0-9a-f]+|none)$`)
	errNotSums = errors.New("it isn't a checksum file")
)

// parseSumFile parses a .sum file. It accepts files without SHA-256, which old Wazuh
// versions wrote.
func parseSumFile(text string) (f sumFile, err error) {
	current, chained, _ := strings.Cut(text, chainedTitle)
	f = sumFile{parseSection(current), parseSection(chained)}
	if f.current.name == "" || f.chained.name == "" {
		return f, errNotSums
	}
	return f, nil
}

func parseSection(text string) (s section) {
	for _, match := range sumLine.FindAllStringSubmatch(text, -1) {
		for i, label := range labels {
			if match[1] == label {
				s.name, s.sums[i] = match[2], match[3]
			}
		}
	}
	return s
}

// matches reports whether each checksum present in s equals its counterpart in actual.
func (s section) matches(actual sums) bool {
	for i, sum := range s.sums {
		if sum != "" && sum != actual[i] {
			return false
		}
	}
	return true
}

// sign reads the files of d, and writes their checksum file.
func (w *worker) sign(ctx context.Context, d, previous *day) error {
	if len(d.parts) == 0 {
		return w.writeSums(ctx, d, previous, noSums)
	}
	own, err := sumFiles(ctx, w.pacer(), w.Home, d.names()...)
	if err != nil {
		return err
	}
	return w.writeSums(ctx, d, previous, own)
}

// writeSums writes the checksum file of d. The file also holds the checksums of the previous
// day's checksum file, which chains the days together. previous may be nil.
func (w *worker) writeSums(ctx context.Context, d, previous *day, own sums) (err error) {
	f := sumFile{
		current: section{strings.TrimSuffix(d.name(d.date, 0), "."+d.Ext), own},
		chained: section{d.sumName(d.date.AddDate(0, 0, -1)), noSums},
	}
	if previous != nil {
		f.chained.name = d.sumName(previous.date)
		if f.chained.sums, err = sumFiles(ctx, nil, w.Home, f.chained.name); err != nil {
			return err
		}
	} else {
		w.Log.Info(fmt.Sprintf("No previous sha256 checksum found: '%s'. Starting over.", f.chained.name))
	}
	if err := w.write(d.sumName(d.date), strings.NewReader(f.String())); err != nil {
		return err
	}
	d.signed = true
	w.Metrics.Add(filesTotal, 1, "signed")
	return nil
}
