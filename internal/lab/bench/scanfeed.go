package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/klauspost/compress/zip"
)

// advisory is a made-up record of Debian's feed.
type advisory struct {
	number int
	source int
	fixed  int // the first patch level with the fix; 0 for none
	vector int // an index of advisoryVectors
}

// advisoryAt returns a record of a feed. One in 9 is about the kernel, and one in 36 about another
// installed package. One in 11 has no fix.
func advisoryAt(n int) advisory {
	a := advisory{
		number: n,
		source: kernelSource + 1 + n/12,
		fixed:  n % (patchLevels + 1),
		vector: min(n%7, len(advisoryVectors)-1),
	}
	switch {
	case n%9 == 0:
		a.source = kernelSource
	case n%36 == 1:
		a.source = n / 36 * (n/36 + 1) % hostSources // uneven: many sources have no CVE
	}
	return a
}

// advisoryOfEdition returns the record that an edition adds to a feed: a critical CVE that every agent has.
func advisoryOfEdition(edition int) advisory {
	return advisory{number: 9_000_000 + edition, fixed: patchLevels}
}

func (a advisory) cve() string { return fmt.Sprint("CVE-2020-", 100_000+a.number) }

// The vectors of a critical, a high and a medium CVE.
var advisoryVectors = [...]string{
	"AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H", "AV:L/AC:L/PR:L/UI:N/S:U/C:H/I:H/A:H", "AV:L/AC:L/PR:L/UI:N/S:U/C:N/I:N/A:H",
}

// affectedVersions stands for the lists that make up most of a real record, and that no scan needs.
var affectedVersions = strings.Repeat(`"1.20.2-1+deb12u1",`, 50) + `"1.0-1"`

// write adds the record to an archive, in the format of OSV.
func (a advisory) write(archive *zip.Writer, modified time.Time) error {
	fix := ""
	if a.fixed > 0 {
		fix = fmt.Sprintf(`,{"fixed":%q}`, sourceVersion(a.source, a.fixed))
	}
	affected := make([]string, 3)
	for i := range affected {
		affected[i] = fmt.Sprintf(`{"package":{"ecosystem":"Debian:%d","name":%q},"ranges":[{"type":"ECOSYSTEM","events":[{"introduced":"0"}%s]}],`+
			`"versions":[%s],"ecosystem_specific":{"urgency":"not yet assigned"}}`, 11+i, sourceName(a.source), fix, affectedVersions)
	}
	w, err := archive.Create("DEBIAN-" + a.cve() + ".json")
	if err != nil {
		return err
	}
	details := strings.Repeat("A crafted request overflows the buffer "+seedKey(a.number)[:16]+" of "+sourceName(a.source)+". ", 6)
	_, err = fmt.Fprintf(w, `{"id":"DEBIAN-%[1]s","upstream":[%[1]q],"published":%[2]q,"modified":%[2]q,"details":%[3]q,`+
		`"severity":[{"type":"CVSS_V3","score":"CVSS:3.1/%[4]s"}],"affected":[%[5]s]}`,
		a.cve(), modified.UTC().Format(time.RFC3339), details, advisoryVectors[a.vector], strings.Join(affected, ","))
	return err
}

// scanFeed describes a feed of Debian.
type scanFeed struct {
	base       string // a zip file whose records it has too; may be ""
	advisories []advisory
	modified   time.Time
}

func madeUpAdvisories(count int) []advisory {
	all := make([]advisory, count)
	for n := range all {
		all[n] = advisoryAt(n)
	}
	return all
}

func (f scanFeed) write(ctx context.Context, path string) (err error) {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	archive := zip.NewWriter(file)
	if f.base != "" {
		if err := copyRecords(archive, f.base); err != nil {
			return fmt.Errorf("read %s: %w", f.base, err)
		}
	}
	for _, a := range f.advisories {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := a.write(archive, f.modified); err != nil {
			return err
		}
	}
	return archive.Close()
}

func copyRecords(to *zip.Writer, path string) error {
	from, err := zip.OpenReader(path)
	if err != nil {
		return err
	}
	defer from.Close()
	for _, record := range from.File {
		if err := to.Copy(record); err != nil {
			return err
		}
	}
	return nil
}

func unpackedSize(path string) (size int64, err error) {
	archive, err := zip.OpenReader(path)
	if err != nil {
		return 0, err
	}
	defer archive.Close()
	for _, record := range archive.File {
		size += int64(record.UncompressedSize64)
	}
	return size, nil
}

// countFindings works out how many findings the agents have, without the scanner's code.
func countFindings(advisories []advisory, agents int) (fixable, unfixed int) {
	var installed [hostSources + 1][patchLevels]int
	for id := 1; id <= agents; id++ {
		h := imageOf(id)
		installed[kernelSource][h.level(kernelSource)]++
		for _, n := range h.packages() {
			installed[n/2][h.level(n/2)]++
		}
	}
	for _, a := range advisories {
		if a.source > kernelSource {
			continue
		}
		for level, count := range installed[a.source] {
			switch {
			case a.fixed == 0:
				unfixed += count
			case level < a.fixed:
				fixable += count
			}
		}
	}
	return fixable, unfixed
}
