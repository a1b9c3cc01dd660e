package node

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/shortdir"
)

// releasedHomes is an archive of the home directories of a master and a worker, written
// by commit d6aec43. They contain six agents (one in a group, one with a stored version
// and address), a local rule and database backups. The worker's 001.db has rows in every
// inventory table.
const releasedHomes = "testdata/homes-d6aec43.tar.gz"

// unpackReleased unpacks releasedHomes and sets the cluster port in both
// configurations.
func unpackReleased(t *testing.T, port int) (dir string) {
	t.Helper()
	dir = shortdir.New(t)
	file, err := os.Open(releasedHomes)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	packed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	for archive := tar.NewReader(packed); ; {
		entry, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, entry.Name)
		if entry.FileInfo().IsDir() {
			if err := os.MkdirAll(path, 0o770); err != nil {
				t.Fatal(err)
			}
			continue
		}
		text, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(entry.Name, config.ConfPath) {
			text = []byte(strings.ReplaceAll(string(text), "<port>20616</port>", "<port>"+strconv.Itoa(port)+"</port>"))
		}
		if err := os.WriteFile(path, text, entry.FileInfo().Mode()); err != nil {
			t.Fatal(err)
		}
	}
}

// A node can start from the directories that an earlier release wrote, and loses none
// of their data.
func TestReleasedHomes(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	dir := unpackReleased(t, port)
	for _, name := range []string{"master", "worker"} {
		home.MakeWorkDirectories(filepath.Join(dir, name))
		c, problems := config.Load(config.LoadOptions{Home: filepath.Join(dir, name)})
		if len(problems) > 0 {
			t.Fatal(problems)
		}
		c.Testudo.Metrics.Address, c.Auth.Disabled = "", true
		n := run(t, c)
		awaitReady(t, n)
		checkReleased(t, n)
		if name == "worker" {
			checkReleasedInventory(t, n)
		}
	}
}

func checkReleased(t *testing.T, n *instance) {
	t.Helper()
	name := n.cfg.Cluster.NodeName
	store := n.db.store
	var names []string
	if err := store.EachAgent(t.Context(), func(_ agent.ID, name string, _ agentdb.KeyHash) { names = append(names, name) }); err != nil {
		t.Fatal(err)
	}
	for i := 1; i <= 6; i++ {
		if want := "web-0" + strconv.Itoa(i); !slices.Contains(names, want) {
			t.Errorf("%s lost the agent %s: %v", name, want, names)
		}
	}
	if n.cfg.Cluster.Role == config.Master { // the worker's home was saved before it received the group
		groups, err := store.GroupsOf(t.Context(), []agent.ID{6})
		if err != nil || !slices.Equal(groups[6], []string{"web"}) {
			t.Errorf("groups of agent 006: %v, %v", groups, err)
		}
	}
	info, err := store.AgentInfo(t.Context(), 1)
	if err != nil || !strings.Contains(string(info.JSON), `"version":"Wazuh v4.7.5"`) || !strings.Contains(string(info.JSON), `"192.0.2.17"`) {
		t.Errorf("%s: agent 001: %s, %v", name, info.JSON, err)
	}
	counts, err := n.files.states.Counts(t.Context())
	if err != nil || len(counts) == 0 {
		t.Errorf("%s: states of files: %v, %v", name, counts, err)
	}
	backups, err := store.Backups()
	if err != nil || len(backups) == 0 {
		t.Fatalf("%s: backups: %v, %v", name, backups, err)
	}
	for _, backup := range backups {
		if err := store.Restore(t.Context(), backup, false); err != nil {
			t.Errorf("%s: restore %s: %v", name, backup, err)
		}
	}
}

// checkReleasedInventory checks that 001.db has kept its rows and takes new commands.
func checkReleasedInventory(t *testing.T, n *instance) {
	t.Helper()
	for _, step := range [][2]string{
		{`sql SELECT concat_ws(' ', hostname, board_serial, hotfix, p.name, local_port, mtu, dhcp, address) r
			FROM sys_osinfo, sys_hwinfo, sys_hotfixes, sys_processes p, sys_ports, sys_netiface, sys_netproto, sys_netaddr`,
			`ok [{"r":"web-01 S1 KB1 init 22 1500 enabled 192.0.2.17"}]`},
		// The checksum is the SHA-1 of "c3c4", the checksums of the two packages.
		{`syscollector_packages integrity_check_global {"id":1,"begin":"a1","end":"a2","checksum":"ef0715854fac224aa3450563632f44e13083b444"}`, "ok "},
		{`dbsync packages MODIFIED {"name":"curl","version":"7.88","architecture":"amd64","format":"deb","size":9,"checksum":"c"}`, "ok "},
		{`sql SELECT name, size FROM sys_programs ORDER BY name`, `ok [{"name":"bash","size":0},{"name":"curl","size":9}]`},
		{`syscheck save2 {"path":"/etc/hosts","timestamp":1,"attributes":{"type":"file","checksum":"c"}}`, "ok"},
		{`sca insert {"id":1,"policy_id":"cis","check":{"id":7,"title":"t","result":"passed"}}`, "ok"},
		{`rootcheck save 1 finding`, "ok 2"},
		{`sql SELECT file, result, log FROM (SELECT file FROM fim_entry), (SELECT result FROM sca_check), pm_event`,
			`ok [{"file":"/etc/hosts","result":"passed","log":"finding"}]`},
		{`sql SELECT name FROM sqlite_schema WHERE name LIKE 'fim_file%'`, `ok [{"name":"fim_file_sync"}]`},
		{`sql PRAGMA integrity_check`, `ok [{"integrity_check":"ok"}]`},
	} {
		if got, err := n.db.queries.Query(t.Context(), "agent 001 "+step[0]); got != step[1] || err != nil {
			t.Errorf("%s\n got %s, %v\nwant %s", step[0], got, err, step[1])
		}
	}
}
