package feedsync

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/amazontest"
	"testudo/internal/testkit/check"
)

const (
	emptyRepomd = `<repomd><data type="primary"><location href="repodata/primary.xml.gz"/></data></repomd>`
	repomd      = `<repomd xmlns="http://linux.duke.edu/metadata/repo">` +
		`<data type="updateinfo"><location href="repodata/updateinfo.xml.gz"/></data></repomd>`
	catalog = `{"topics": [{"n": "R4"}, {"n": "nano"}, {"n": "livepatch"}, {"n": "docker"}]}`
)

// putRepository serves a repository with one record for each CVE, and returns the path of their file.
// The mirror list names Amazon's server, as in a plain copy.
func (m *mirror) putRepository(mirrorList, repository string, cves int) string {
	directory := fmt.Sprintf("/%s/%d", repository, cves)
	m.put("/amazon/"+mirrorList, "https://amazon.invalid"+directory+"\n")
	m.put("/amazon"+directory+"/repodata/repomd.xml", repomd)
	updates := make([]amazontest.Update, cves)
	for i := range updates {
		updates[i] = amazontest.Update{
			Repository: repository,
			ID:         fmt.Sprint("ALAS-", i),
			Date:       time.Now().UTC().AddDate(0, 0, cves-30).Format(time.DateOnly),
			CVEs:       []string{fmt.Sprint("CVE-2024-", 1000+i)},
			Packages:   []string{"ink 0 2 1"},
		}
	}
	file := "/amazon" + directory + "/repodata/updateinfo.xml.gz"
	m.put(file, amazontest.UpdateInfo(updates...))
	return file
}

func TestDownload_TakesAmazonsRepositoriesOnTheirOwn(t *testing.T) {
	m := newMirror(t)
	m.set(func(v *config.Vulnerabilities) {
		v.URLs.Amazon.Secret = config.Secret(strings.Replace(v.URLs.Debian.Reveal(), "debian", "amazon", 1))
	})
	extra := func(name string) string { return fmt.Sprintf(amazon2Extra, name) }
	wantUpdate := func(advisories int, held ...string) {
		t.Helper()
		check.Must(t, m.update(t.Context(), false))
		m.list()
		info, _ := m.Store.view().feeds.Info("amazon-2")
		notes := info.Notes(time.Now())
		if info.Advisories != advisories || len(notes) != len(held) {
			t.Fatalf("got %d advisories and the notes %q, want %d and %q", info.Advisories, notes, advisories, held)
		}
		for i, part := range held {
			if !strings.HasPrefix(notes[i], part+" keeps its records") {
				t.Errorf("the note %q isn't about %s", notes[i], part)
			}
		}
	}
	m.putRepository(amazon2023Core, "2023", 1)
	m.putRepository(amazon2Core, "2", 10)
	m.putRepository(extra("R4"), "2---r4", 1)
	m.putRepository(extra("docker"), "2---docker", 4)
	combinations := strings.Repeat("[0, 1, 2, 3], ", 200_000) // they take megabytes in Amazon's list
	m.put("/amazon/"+amazon2Catalog, `{"whitelists": [`+combinations+`[]], `+catalog[1:])
	m.put("/amazon/"+extra("nano"), "https://amazon.invalid/nano/\r\n")
	m.put("/amazon/nano/repodata/repomd.xml", emptyRepomd)
	m.hasAgents(System{"amzn", "2"}, System{"amzn", "2023.6.20250211"}, System{"amzn", "2022"}, System{"amzn", "2018.03"})
	wantUpdate(15)
	m.wantScans("amazon-2=15 amazon-2023=1 kev=1")
	m.wantConditions()

	// One extra is refused by the server, and the other is cut. The core goes on.
	m.putRepository(amazon2Core, "2", 11)
	m.put("/amazon/"+extra("R4"), busy)
	m.put(m.putRepository(extra("docker"), "2---docker", 5), "<updates><update>")
	wantUpdate(16, "docker", "r4")

	m.putRepository(extra("R4"), "2---r4", 2)
	m.putRepository(extra("docker"), "2---docker", 1)
	wantUpdate(17, "docker") // it has shrunk

	m.putRepository(extra("docker"), "2---docker", 5)
	wantUpdate(18)
	m.wantConditions()
}

func TestListAmazon_NamesTheBadDocument(t *testing.T) {
	const list = "https://amazon.invalid/1"
	for _, c := range []struct{ catalog, list, repomd, want string }{
		{catalog, "<html>", repomd, "mirror.list names no repository"},
		{catalog, list, "<html></html>", "repomd.xml: expected element"},
		{catalog, list, emptyRepomd, "names no updateinfo"},
		{"<html>", list, repomd, "the list of extras: invalid character"},
		{`{"extras": []}`, list, repomd, "it has 0 topics"},
		{`{"topics": [` + strings.Repeat(`{"n": "a"},`, maxParts) + `{}]}`, list, repomd, "it has 201 topics"},
		{`{"topics": [{"n": "../a"}]}`, list, repomd, `the name "../a" is invalid`},
	} {
		parts, err := listAmazon("amazon-2", amazonDocuments(c.catalog, c.list, c.repomd))
		if err == nil {
			err = parts[len(parts)-1].err
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("got the error %v, want %q", err, c.want)
		}
	}
}

// amazonDocuments gives all repositories the same documents.
func amazonDocuments(catalog, list, repomd string) linkReader {
	return func(link string) ([]byte, error) {
		switch {
		case link == amazon2Catalog:
			return []byte(catalog), nil
		case strings.HasSuffix(link, "mirror.list"):
			return []byte(list), nil
		}
		return []byte(repomd), nil
	}
}

// FuzzListAmazon checks that the documents can't name too many files, or point a download at another server.
func FuzzListAmazon(f *testing.F) {
	f.Add(catalog, "https://amazon.invalid/1\n", repomd)
	f.Fuzz(func(t *testing.T, catalog, list, repomd string) {
		mirror := origin{kind: feed.Amazon, url: "https://mirror.invalid/amazon"}
		parts, _ := listAmazon("amazon-2", amazonDocuments(catalog, list, repomd))
		if len(parts) > maxParts {
			t.Errorf("got %d parts", len(parts))
		}
		for _, p := range parts {
			if source, err := mirror.follow(p.link); err == nil && source.server() != mirror.server() {
				t.Errorf("%q leads to %s", p.link, source.server())
			}
		}
	})
}

func TestDownload_NamesWhatAmazonsFeedLacks(t *testing.T) {
	m := newMirror(t)
	check.Must(t, m.importFile(writeFile(t, m.files[m.putRepository(amazon2Core, "2", 4)]), false))
	core := m.putRepository(amazon2Core, "2", 5)
	m.hasAgents(System{"amzn", "2"})
	m.list()
	m.wantNotes("amazon-2", "extras is missing")

	m.put("/amazon/"+amazon2Catalog, `{"topics": [{"n": "php"}]}`)
	m.updateNow(false)
	m.wantNotes("amazon-2", "php is missing")

	m.putRepository(fmt.Sprintf(amazon2Extra, "php"), "2---php", 4)
	m.updateNow(false)
	m.put(core, amazontest.UpdateInfo())
	m.updateNow(false)
	m.wantScans("amazon-2=9 kev=1")
	m.wantNotes("amazon-2", "and lacks later ones")
}
