package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/testlog"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	testlog.Compacting(m).Run()
}

// fill writes files, given as pairs of name and content.
func fill(t testing.TB, dir string, files ...string) string {
	for pair := range slices.Chunk(files, 2) {
		name := filepath.Join(dir, pair[0])
		check.Must(t, os.MkdirAll(filepath.Dir(name), 0o750))
		check.Must(t, os.WriteFile(name, []byte(pair[1]), 0o640))
	}
	return dir
}

// expect checks files, given as pairs of name and content. An empty content means no file.
func expect(t *testing.T, dir string, files ...string) {
	t.Helper()
	for pair := range slices.Chunk(files, 2) {
		if got, _ := os.ReadFile(filepath.Join(dir, pair[0])); string(got) != pair[1] {
			t.Errorf("%s has %q, want %q", pair[0], got, pair[1])
		}
	}
}

func write(t testing.TB, dir string) ([]byte, Omitted, error) {
	var b bytes.Buffer
	omitted, err := Write(t.Context(), &b, Source{Dir: dir, TempDir: t.TempDir(), Manifest: Manifest{Node: "m", Kind: Master, Alerts: true}})
	return b.Bytes(), omitted, err
}

func restore(t *testing.T, archive []byte, to Target) Result {
	t.Helper()
	c, err := Verify(t.Context(), bytes.NewReader(archive))
	check.Must(t, err)
	result, err := c.Restore(t.Context(), bytes.NewReader(archive), to)
	check.Must(t, err)
	return result
}

func zip(text string) string {
	var b strings.Builder
	w := gzip.NewWriter(&b)
	io.WriteString(w, text)
	w.Close()
	return b.String()
}

func TestRestore_IntoHome(t *testing.T) {
	const day, position = "logs/alerts/2026/Jan/ossec-alerts-0", "queue/db/testudo-notifications/"
	archive, _, err := write(t, fill(t, t.TempDir(),
		"etc/ossec.conf", "old", "etc/identity.json", "old", "etc/odd\n\\name", "odd", senderCounter, "7:5:", "queue/masters/vote", "old",
		day+"1.json", "a", day+"2.json", "b", day+"4.json", "d", position+"a", "old", position+"b", "old"))
	check.Must(t, err)
	dir := fill(t, t.TempDir(),
		"etc/ossec.conf", "new", "etc/identity.json", "new", "etc/shared/later/agent.conf", "new", "queue/db/global.db-wal", "new", "queue/masters/vote", "new", "notes", "new",
		day+"1.json.gz", zip("a and more"), day+"2.json", "b and more", position+"a", "new")
	r := restore(t, archive, Target{Dir: dir, Keep: []string{"etc/identity.json"}})
	expect(t, dir,
		"etc/ossec.conf", "old", "etc/identity.json", "new", "etc/odd\n\\name", "odd", "etc/shared/later/agent.conf", "", "queue/db/global.db-wal", "",
		"queue/masters/vote", "new", "notes", "new", senderCounter, "1000007:0:", position+"a", "new", position+"b", "old",
		day+"1.json", "", day+"2.json", "b and more", day+"4.json", "d")
	expect(t, filepath.Join(dir, r.KeptIn), "etc/ossec.conf", "new", "etc/shared/later/agent.conf", "new", "queue/db/global.db-wal", "new")
}

func TestRestore_RootRefusesTheAccountsLinks(t *testing.T) {
	need.Root.Require(t)
	const account = 1234
	archive, _, err := write(t, fill(t, t.TempDir(), "etc/ossec.conf", "conf", "etc/rules/program", "planted"))
	check.Must(t, err)
	c, err := Verify(t.Context(), bytes.NewReader(archive))
	check.Must(t, err)
	dir := fill(t, t.TempDir(), "etc/ossec.conf", "conf", "bin/program", "root's")
	check.Must(t, os.Symlink("../bin", dir+"/etc/rules"))
	check.Must(t, os.Chown(dir, account, account))
	check.Must(t, os.Lchown(dir+"/etc/rules", account, account))
	if _, err = c.Restore(t.Context(), bytes.NewReader(archive), Target{Dir: dir}); err == nil || !strings.Contains(err.Error(), "chown -h root") {
		t.Errorf("got %v", err)
	}
	expect(t, dir, "bin/program", "root's")
}

// TestRestore_Unfinished restores from an archive that differs from the verified one.
func TestRestore_Unfinished(t *testing.T) {
	archive := func(files ...string) []byte {
		b, _, err := write(t, fill(t, t.TempDir(), append(files, "etc/ossec.conf", "conf")...))
		check.Must(t, err)
		return b
	}
	good := archive("etc/a", "good")
	c, err := Verify(t.Context(), bytes.NewReader(good))
	check.Must(t, err)
	for _, changed := range [][]byte{good[:len(good)/2], archive("etc/a", "else"), archive()} {
		dir := t.TempDir()
		_, err := c.Restore(t.Context(), bytes.NewReader(changed), Target{Dir: dir})
		_, _, backupErr := write(t, dir)
		for _, err := range []error{err, CheckFinished(dir), backupErr} {
			if !errors.Is(err, ErrPartial) {
				t.Errorf("got %v, want ErrPartial", err)
			}
		}
		restore(t, good, Target{Dir: dir})
		check.Must(t, CheckFinished(dir))
		expect(t, dir, "etc/a", "good")
	}
}

func TestRestore_FailsBeforeFirstChange(t *testing.T) {
	archive, _, err := write(t, fill(t, t.TempDir(), "etc/ossec.conf", "old"))
	check.Must(t, err)
	c, err := Verify(t.Context(), bytes.NewReader(archive))
	check.Must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	dir := fill(t, t.TempDir(), "etc/ossec.conf", "new")
	_, err = c.Restore(ctx, bytes.NewReader(archive), Target{Dir: dir})
	if left, _ := filepath.Glob(filepath.Join(dir, "backup/db/*")); !errors.Is(err, context.Canceled) || len(left) > 0 {
		t.Errorf("got %v, and left %v", err, left)
	}
	expect(t, dir, "etc/ossec.conf", "new")
}

func TestRestore_LinkedDatabase(t *testing.T) {
	archive, err := os.ReadFile("testdata/format-1.tar.gz")
	check.Must(t, err)
	dir, disk := fill(t, t.TempDir(), "queue/db/other", ""), fill(t, t.TempDir(), "a.db", "new", "a.db-wal", "log")
	check.Must(t, os.Symlink(filepath.Join(disk, "a.db"), filepath.Join(dir, "queue/db/global.db")))
	restore(t, archive, Target{Dir: dir})
	expect(t, disk, "a.db-wal", "", "a.db-wal.before-restore", "log")
}

func TestViewFor_Program(t *testing.T) {
	r := restorer{archive: &Contents{}, owner: fileowner.Owner{UID: 900}, forRoot: new(os.Root), forNode: new(os.Root)}
	for archived, want := range map[int]bool{0: true, 65532: true, 900: false} {
		if got := r.viewFor("active-response/bin/a", &tar.Header{Uid: archived}) == r.forRoot; got != want {
			t.Errorf("a program of %d goes to root: %t, want %t", archived, got, want)
		}
	}
}

// TestRestore_Format1 restores an archive that the first release with this package has written.
func TestRestore_Format1(t *testing.T) {
	archive, err := os.ReadFile("testdata/format-1.tar.gz")
	check.Must(t, err)
	dir := t.TempDir()
	restore(t, archive, Target{Dir: dir})
	expect(t, dir, "etc/client.keys", "001 web-01 any example\n", "logs/alerts/2026/Jan/ossec-alerts-01.json", "{}\n", manifestName, "")
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: filepath.Join(dir, "queue/db/global.db"), ReadOnly: true, Setup: sqlitedb.AnySchema})
	check.Must(t, err)
	defer db.Close()
	check.Must(t, db.Read(t.Context(), func(c *sqlitedb.Conn) error { return sqlitedb.Exec(c, "SELECT id FROM agent") }))
}

func TestWrite_Links(t *testing.T) {
	dir, disk := fill(t, t.TempDir(), "etc/ossec.conf", "conf", "etc/shared/default/agent.conf", "x"), fill(t, t.TempDir(), "rules/a.xml", "rule")
	check.Must(t, os.Symlink(filepath.Join(disk, "rules"), filepath.Join(dir, "etc/rules")))
	check.Must(t, os.Symlink(disk, filepath.Join(dir, "etc/shared/deep")))
	archive, omitted, err := write(t, dir)
	check.Must(t, err)
	if !slices.Equal(omitted.Links, []string{"etc/shared/deep"}) {
		t.Errorf("left out: %v", omitted.Links)
	}
	empty := t.TempDir()
	restore(t, archive, Target{Dir: empty})
	expect(t, empty, "etc/rules/a.xml", "rule")

	check.Must(t, os.RemoveAll(disk))
	if _, _, err := write(t, dir); err == nil || !strings.Contains(err.Error(), "etc/rules") {
		t.Errorf("with an unmounted disk: %v", err)
	}
}

// TestWrite_DatabaseInUse checks that a snapshot has only whole transactions, including those in the log.
func TestWrite_DatabaseInUse(t *testing.T) {
	dir := fill(t, t.TempDir(), "etc/ossec.conf", "conf", "queue/db/other", "")
	o := sqlitedb.Options{Path: filepath.Join(dir, "queue/db/001.db"), LogPages: 20, Migrations: []string{"CREATE TABLE t (n, filler); INSERT INTO t VALUES (0, '')"}}
	db, err := sqlitedb.Open(t.Context(), o)
	check.Must(t, err)
	defer db.Close()
	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		for i := 0; i < 2000 && ctx.Err() == nil; i++ {
			db.Write(ctx, func(c *sqlitedb.Conn) error {
				return sqlitedb.ExecAll(c, "INSERT INTO t VALUES (1, zeroblob(3000))", "UPDATE t SET n = n - 1 WHERE rowid = 1")
			})
		}
	})
	for range 3 {
		archive, _, err := write(t, dir)
		check.Must(t, err)
		to := t.TempDir()
		restore(t, archive, Target{Dir: to})
		copied, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: filepath.Join(to, "queue/db/001.db"), ReadOnly: true, Setup: sqlitedb.AnySchema})
		check.Must(t, err)
		check.Must(t, copied.Read(t.Context(), func(c *sqlitedb.Conn) error {
			return sqlitedb.Select(c, "SELECT sum(n), count(*) FROM t", func(s *sqlitedb.Stmt) error {
				if s.ColumnInt(0) != 0 || s.ColumnInt(1) == 0 {
					t.Errorf("%d rows add up to %d", s.ColumnInt(1), s.ColumnInt(0))
				}
				return nil
			})
		}))
		check.Must(t, copied.Close())
	}
}

// forge returns an archive with a manifest, an ossec.conf and one more member.
func forge(manifest string, h tar.Header, isSummed bool) []byte {
	var b bytes.Buffer
	zipped := gzip.NewWriter(&b)
	w := &writer{archive: tar.NewWriter(zipped)}
	w.addText(manifestName, []byte(manifest))
	w.addText("etc/ossec.conf", nil)
	w.archive.WriteHeader(&h)
	sum := sha256.Sum256(nil)
	if isSummed {
		w.sums = appendSum(w.sums, h.Name, sum[:])
	}
	w.addText(sumsName, w.sums)
	w.archive.Close()
	zipped.Close()
	return b.Bytes()
}

func TestVerify_Refuses(t *testing.T) {
	const v1 = `{"format":1}`
	good := forge(v1, tar.Header{Name: "etc/a"}, true)
	_, err := Verify(t.Context(), bytes.NewReader(good))
	check.Must(t, err)
	for _, c := range []struct {
		archive []byte
		want    string
	}{
		{forge(v1, tar.Header{Name: "../a"}, true), "inside the home"},
		{forge(v1, tar.Header{Name: "/a"}, true), "inside the home"},
		{forge(v1, tar.Header{Name: "etc/../queue/masters/vote"}, true), "inside the home"},
		{forge(v1, tar.Header{Name: "etc/a", Typeflag: tar.TypeSymlink, Linkname: "/"}, true), "plain file"},
		{forge(v1, tar.Header{Name: "etc/ossec.conf"}, true), "added to the archive"},
		{forge(v1, tar.Header{Name: "etc/a"}, false), `"etc/a" doesn't match`},
		{forge(`{"format":2}`, tar.Header{Name: "etc/a"}, true), "upgrade Testudo"},
	} {
		if _, err := Verify(t.Context(), bytes.NewReader(c.archive)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
	for n := range len(good) {
		if _, err := Verify(t.Context(), bytes.NewReader(good[:n])); err == nil {
			t.Errorf("accepted the first %d of %d bytes", n, len(good))
		}
	}
}

// FuzzVerify checks that a verified archive has only paths inside the home.
func FuzzVerify(f *testing.F) {
	zipped, _ := gzip.NewReader(bytes.NewReader(forge(`{"format":1}`, tar.Header{Name: "etc/a"}, true)))
	seed, _ := io.ReadAll(zipped)
	f.Add(seed)
	f.Fuzz(func(t *testing.T, plain []byte) {
		var b bytes.Buffer
		zipped, _ := gzip.NewWriterLevel(&b, gzip.NoCompression)
		zipped.Write(plain)
		zipped.Close()
		if c, err := Verify(t.Context(), &b); err == nil {
			for name := range c.entries {
				if !filepath.IsLocal(name) {
					t.Errorf("accepted %q", name)
				}
			}
		}
	})
}
