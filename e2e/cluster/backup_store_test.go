package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/mocks3"
	"testudo/internal/platform/terminal"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/shortdir"
	"testudo/internal/testkit/storetest"
)

// wantOutput runs testudo, and checks whether it succeeds and that it prints a text.
func wantOutput(t *testing.T, succeeds bool, text string, args ...string) {
	t.Helper()
	out, err := e2e.Program(t, args...).CombinedOutput()
	if (err == nil) != succeeds || !strings.Contains(string(out), text) {
		t.Fatalf("%v: got %v, want %q in:\n%s", args, err, text, out)
	}
}

func isInHome(n *localcluster.Node, path string) bool {
	_, err := os.Stat(filepath.Join(n.Home, path))
	return err == nil
}

// awaitInStatus waits until a node's /status has a text, or no longer has it.
func awaitInStatus(t *testing.T, n *localcluster.Node, text string, want bool) {
	t.Helper()
	check.Within(t, time.Minute, func() string {
		body, err := n.Get(t.Context(), "/status")
		if err == nil && strings.Contains(string(body), text) == want {
			return ""
		}
		return fmt.Sprintf("it isn't %v that the status of %s has %q (%v); its log ends:\n%s",
			want, n.Name, text, err, e2e.LogTail(n, 12))
	})
}

func TestDailyBackup_GoesOnAfterAFailover(t *testing.T) {
	t.Parallel()
	const url, keysFile = "s3://testudo/vault", "etc/backup.keys"
	server := storetest.Mock(t)
	keys := server.Grant(mocks3.Policy{AddOnly: true, Prefix: "vault/"})
	f := e2e.StartCluster(t, localcluster.Options{Workers: 2, Masters: 2, Join: true})
	master, standby, worker := f.Master(), f.Workers()[0], f.Nodes()[2]
	e2e.MustRun(t, master, "groups", "add", "saved")
	check.Must(t, os.Mkdir(filepath.Join(master.Home, "etc/own"), 0o750))
	check.Must(t, os.Symlink(t.TempDir(), filepath.Join(master.Home, "etc/own/linked")))

	server.Set(mocks3.Faults{ClockSkew: time.Hour})
	e2e.Put(t, master, keysFile, keys.File())
	inHalfADay := time.Now().Add(12 * time.Hour).Format("15:04")
	section := fmt.Sprintf("backup: {url: %q, endpoint: %q, credentials_file: %q, time: %q}\n",
		url, server.Endpoint(), filepath.Join(master.Home, keysFile), inHalfADay)
	e2e.Put(t, master, layout.Settings, e2e.ReadFile(master, layout.Settings)+section)
	awaitInStatus(t, master, "60 minutes behind", true)
	awaitInStatus(t, standby, "backup-unprepared", true)
	e2e.AwaitText(t, []*localcluster.Node{worker}, layout.Settings, "Only nodes that can be the master")
	if strings.Contains(e2e.ReadFile(worker, layout.Settings), url) || isInHome(worker, keysFile) || isInHome(standby, keysFile) {
		t.Error("the backup's URL or keys have spread")
	}

	server.Set(mocks3.Faults{})
	e2e.Put(t, standby, keysFile, keys.File())
	e2e.MustRun(t, master, "reload")
	e2e.MustRun(t, standby, "reload")
	awaitInStatus(t, master, url+"/testudo-"+master.Name, true)
	awaitInStatus(t, master, "backup-failing", false)
	awaitInStatus(t, standby, "backup-unprepared", false)
	awaitInStatus(t, master, "backup-incomplete", true)
	readerKeys := server.Config("").CredentialsFile
	reader := "--credentials-file=" + readerKeys
	wantOutput(t, true, "etc/own/linked, a link", "restore", url, reader, "--check", "--home", master.Home)
	if strings.Contains(e2e.LogText(master), "command: Saved the replicated state") {
		t.Error("the daily backup is logged as an operator's command")
	}

	// A standby's backup counts for its own cluster.
	folder := t.TempDir()
	wantOutput(t, true, "-master-", "backup", "file://"+folder, "--home", master.Home)
	wantOutput(t, true, "-standby-", "backup", "file://"+folder, "--home", standby.Home)
	wantOutput(t, true, "is intact", "restore", "file://"+folder, "--check", "--home", master.Home)
	check.Must(t, os.WriteFile(filepath.Join(folder, "testudo-worker1-standby-00000000-20260101-000000.tar.gz"), nil, 0o600))
	wantOutput(t, false, "has backups of 2 clusters", "restore", "file://"+folder, "--check", "--home", master.Home)

	e2e.MustRun(t, master, "ctl", "masters", "transfer", standby.Name)
	awaitInStatus(t, standby, url+"/testudo-"+standby.Name, true)
	if len(server.Objects()) != 2 || e2e.Metric(t.Context(), standby, "testudo_daily_backup_bytes") <= 0 {
		t.Errorf("got %d backups, want one of each master, and a metric", len(server.Objects()))
	}

	e2e.MustRun(t, standby, "groups", "add", "later")
	wantOutput(t, false, "look for a rule that denies. Or name other keys with --credentials-file", "restore", url,
		"--check", "--home", standby.Home)
	wantOutput(t, true, "Took the cluster back to "+url+"/testudo-"+standby.Name, "restore", url, reader, "--cluster",
		"--yes", "--home", standby.Home)
	check.Eventually(t, "the groups have gone back", func() bool {
		return isInHome(standby, "etc/shared/saved/agent.conf") && !isInHome(standby, "etc/shared/later/agent.conf")
	})
	fresh := shortdir.New(t)
	advice := "--endpoint " + server.Endpoint() + " --credentials-file " + terminal.EscapeArg(readerKeys) + " --cluster"
	wantOutput(t, true, advice, "restore", url, reader, "--endpoint", server.Endpoint(), "--yes", "--home", fresh)
	for _, n := range f.Nodes() {
		if strings.Contains(e2e.LogText(n), keys.Secret) {
			t.Errorf("%s has logged the secret key", n.Name)
		}
	}
}

func TestBackup_ToADirectory(t *testing.T) {
	t.Parallel()
	backUpAndRestore(t, "file://"+t.TempDir())
}

func TestBackup_WithLostAnswers(t *testing.T) {
	t.Parallel()
	server := storetest.Mock(t)
	server.Set(mocks3.Faults{DropAnswers: 1})
	c := server.Config("vault")
	backUpAndRestore(t, c.URL, "--endpoint", c.Endpoint, "--credentials-file", c.CredentialsFile)
}

func TestBackup_ToSeaweedFS(t *testing.T) {
	t.Parallel()
	c := storetest.SeaweedFS(t).Config("vault")
	backUpAndRestore(t, c.URL, "--endpoint", c.Endpoint, "--credentials-file", c.CredentialsFile)
}

// backUpAndRestore runs the commands on stopped nodes, with the flags for the store at url.
func backUpAndRestore(t *testing.T, url string, flags ...string) {
	want := func(succeeds bool, text string, args ...string) {
		t.Helper()
		wantOutput(t, succeeds, text, append(args, flags...)...)
	}
	f := e2e.NewCluster(t, localcluster.Options{Workers: 1})
	fresh := shortdir.New(t)
	master := f.Master()
	e2e.Put(t, master, "etc/lists/saved", "a:b\n")
	want(false, "has no backup", "restore", url, "--home", fresh)
	want(true, url+"/testudo-master-master-", "backup", url, "--home", master.Home)
	want(true, url+"/testudo-worker1-worker-", "backup", url+"/", "--home", f.Workers()[0].Home)
	want(true, "The newest backup is "+url+"/testudo-master-", "restore", url, "--yes", "--home", fresh)
	if text, err := os.ReadFile(filepath.Join(fresh, "etc/lists/saved")); string(text) != "a:b\n" {
		t.Errorf("restored %q, %v", text, err)
	}

	want(true, "Wrote and verified", "backup", url+"/named.tar.gz", "--home", fresh)
	want(false, "exists already", "backup", url+"/named.tar.gz", "--home", fresh)
	want(true, "is intact", "restore", url+"/named.tar.gz", "--check", "--home", fresh)

	// A backup that fails midway leaves nothing, and a new cluster's doesn't pass for the newest.
	e2e.Put(t, master, layout.GlobalDB, strings.Repeat("damaged", 1000))
	want(false, "is damaged", "backup", url+"/failed.tar.gz", "--home", master.Home)
	want(false, "no such object", "restore", url+"/failed.tar.gz", "--home", fresh)
	empty := e2e.NewCluster(t, localcluster.Options{}).Master()
	want(true, "Wrote and verified", "backup", url, "--home", empty.Home)
	want(false, "has backups of 2 clusters", "restore", url, "--yes", "--home", fresh)
	var listed []struct{ Node string }
	output := e2e.MustRun(t, empty, append([]string{"restore", url, "--list", "--json"}, flags...)...)
	check.Must(t, json.Unmarshal([]byte(output), &listed))
	if len(listed) != 3 {
		t.Errorf("listed %v", listed)
	}
}

func TestRestore_WarnsATrialOfEachStore(t *testing.T) {
	t.Parallel()
	n := e2e.NewCluster(t, localcluster.Options{}).Master()
	base := e2e.ReadFile(n, layout.Settings)
	for _, section := range []string{"bucket", "backup"} {
		archive := filepath.Join(t.TempDir(), "a.tar.gz")
		e2e.Put(t, n, layout.Settings, base+fmt.Sprintf("%s: {url: %q}\n", section, "file://"+t.TempDir()))
		e2e.MustRun(t, n, "backup", archive)
		wantOutput(t, true, "If this is only a trial", "restore", archive, "--yes", "--home", shortdir.New(t))
	}
}

// No node starts here, and no request is sent.
func TestBackup_KeepsItsSecretsFromWorkers(t *testing.T) {
	t.Parallel()
	n := e2e.NewCluster(t, localcluster.Options{}).Master()
	const server = `endpoint: "http://127.0.0.1:1"`
	base := e2e.ReadFile(n, layout.Settings) + "bucket: {url: s3://all/prod, credentials_file: etc/a.keys, " + server + "}\n"
	for _, file := range []string{"etc/a.keys", "etc/b.keys", "etc/lists/c.keys"} {
		e2e.Put(t, n, file, "id:secret")
	}
	for _, test := range []struct {
		section, want string
		starts        bool
	}{
		{"url: s3://all/prod/backups", "lies inside bucket.url", false},
		{"url: s3://id:secret@vault", "must not contain keys", false},
		{"url: s3://all/production, credentials_file: etc/a.keys", "is also that of the alerts' bucket", true},
		{"url: s3://vault, credentials_file: etc/b.keys", "use the same access key", true},
		{"url: s3://vault, credentials_file: etc/lists/c.keys", "a directory that other nodes get", true},
		{"url: s3://vault, credentials_file: etc/none", "can't make the daily backup", true},
	} {
		e2e.Put(t, n, layout.Settings, base+"backup: {"+test.section+", "+server+"}\n")
		wantOutput(t, test.starts, test.want, "node", "-t", "-r", "--home", n.Home)
	}
	wantOutput(t, false, "lies inside bucket.url", "backup", "s3://all/prod", "--home", n.Home)
}
