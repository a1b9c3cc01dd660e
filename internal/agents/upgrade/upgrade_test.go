package upgrade

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/taskdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/sqlfile"
)

func TestUpgrade_SendsThePackage(t *testing.T) {
	const file = "wazuh_agent_v4.7.5_linux_x86_64.wpk"
	for version, want := range map[string][]string{
		"4.2.0": {
			"com lock_restart -1",
			`upgrade {"command":"open","parameters":{"file":"` + file + `","mode":"wb"}}`,
			`upgrade {"command":"close","parameters":{"file":"` + file + `"}}`,
			`upgrade {"command":"sha1","parameters":{"file":"` + file + `"}}`,
			`upgrade {"command":"upgrade","parameters":{"file":"` + file + `","installer":"upgrade.sh"}}`,
		},
		"3.13.2": {"com lock_restart -1", "com open wb " + file, "com close " + file, "com sha1 " + file, "com upgrade " + file + " upgrade.sh"},
	} {
		t.Run(version, func(t *testing.T) {
			w := newWorld(t, ubuntu(7, version))
			if e := w.ask(commandUpgrade, `"agents":[7]`); e.Task != 1 || w.result() != "In queue" {
				t.Fatalf("got %+v with status %q", e, w.result())
			}
			w.drain()
			if w.received != content || !slices.Equal(w.commands, want) || w.result() != "Updating" {
				t.Errorf("status %q; the agent got %q and\n%s", w.result(), w.received, strings.Join(w.commands, "\n"))
			}
			if e := w.ask(commandUpgrade, `"agents":[7]`); e.Error != errUpgrading.code {
				t.Errorf("a second upgrade got %+v", e)
			}
			w.ask(commandUpdate, `"agents":[7],"error":0,"message":"Upgrade was successful","status":"Done"`)
			last := w.commands[len(w.commands)-1]
			if w.result() != "Updated" || last != `upgrade {"command":"clear_upgrade_result","parameters":{}}` {
				t.Errorf("after the report the status is %q, and the agent got %s", w.result(), last)
			}
		})
	}
}

func TestUpgrade_Outcomes(t *testing.T) {
	for _, test := range []struct{ command, parameters, refuse, want string }{
		{commandCustom, `"file_path":"own.wpk"`, "", "Updating"},
		{commandUpgrade, `"version":"v4.0.0"`, "", resultStatus[taskdb.Legacy]},
		{commandCustom, `"file_path":"missing.wpk"`, "", "Error: The WPK file does not exist"},
		{commandCustom, `"file_path":"/dev/zero"`, "", "Error: The WPK file does not exist"},
		{commandUpgrade, `"version":"v4.5.0"`, "", "Error: The WPK file does not exist"},
		{commandUpgrade, `"version":"v4.6.0"`, "", "Error: The WPK sha1 of the file is not valid"},
		{commandUpgrade, `"version":"v4.4.0"`, "", "Error: The version of the WPK does not exist in the repository"},
		{commandUpgrade, `"version":"v3.3.0","force_upgrade":true`, "", "Error: The repository is not reachable"},
		{commandUpgrade, `"use_http":true`, "lock_restart", "Error: Send lock restart error"},
		{commandUpgrade, `"use_http":true`, "com open", "Error: Send open file error"},
		{commandUpgrade, `"use_http":true`, "com write", "Error: Send write file error"},
		{commandUpgrade, `"use_http":true`, "com close", "Error: Send close file error"},
		{commandUpgrade, `"use_http":true`, "com sha1", "Error: Send verify sha1 error"},
		{commandUpgrade, `"use_http":true`, "com upgrade", "Error: Send upgrade command error"},
	} {
		w := newWorld(t, ubuntu(7, "3.13.2"))
		w.refuse = test.refuse
		if err := w.config.Home.WriteFile("own.wpk", []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		w.ask(test.command, `"agents":[7],`+test.parameters)
		w.drain()
		if w.result() != test.want {
			t.Errorf("%+v: got %q", test, w.result())
		}
	}
}

func TestUpgrade_CustomFileMustBeAPackageInTheHome(t *testing.T) {
	outside := filepath.Join(t.TempDir(), "outside.wpk")
	for file, wantSent := range map[string]bool{
		"own.wpk": true, "alias.wpk": true, outside: false, "leaves.wpk": false, "client.keys": false, "keys.wpk": false, "huge.wpk": false,
	} {
		w := newWorld(t, ubuntu(7, "4.2.0"))
		in := func(name string) string { return filepath.Join(w.config.Home.Name(), name) }
		write := func(path string) error { return os.WriteFile(path, []byte(content), 0o600) }
		err := errors.Join(write(outside), write(in("own.wpk")), write(in("client.keys")), write(in("huge.wpk")),
			os.Truncate(in("huge.wpk"), maxPackageBytes+1),
			os.Symlink(in("own.wpk"), in("alias.wpk")), os.Symlink(outside, in("leaves.wpk")), os.Symlink("client.keys", in("keys.wpk")))
		if err != nil {
			t.Fatal(err)
		}
		w.refuse = "AAAA" // abort the transfer of the huge file early: its zeros are "AAAA" in Base64
		if file != outside {
			file = in(file)
		}
		w.ask(commandCustom, fmt.Sprintf(`"agents":[7],"file_path":%q`, file))
		w.drain()
		if (len(w.commands) > 0) != wantSent || (w.result() == "Updating") != wantSent {
			t.Errorf("%s: the status is %q, and the agent got %d commands", file, w.result(), len(w.commands))
		}
	}
}

func TestUpgrade_Refusals(t *testing.T) {
	for _, test := range []struct {
		parameters string
		change     func(*target)
		want       *failure
	}{
		{`"agents":[7]`, func(a *target) { a.ID = 8 }, errUnknownAgent},
		{`"agents":[0]`, func(a *target) { a.ID = 0 }, errManager},
		{`"agents":[7]`, func(a *target) { a.Status = agent.Disconnected }, errInactive},
		{`"agents":[7]`, func(a *target) { a.Platform = "aix" }, errPlatform},
		{`"agents":[7]`, func(a *target) { a.Arch = "../../x" }, errPlatform},
		{`"agents":[7]`, func(a *target) { a.Platform = "darwin" }, errTooOld},
		{`"agents":[7],"version":"v4.2.0"`, func(*target) {}, errNotNewer},
		{`"agents":[7],"version":"v4.10.0"`, func(*target) {}, errAboveManager},
		{`"agents":[7],"version":"4.3/../x"`, func(*target) {}, errParameter},
		{`"agents":[7],"package_type":"msi"`, func(*target) {}, errParameter},
		{`"agents":["7"]`, func(*target) {}, errParameter},
		{`"agents":[]`, func(*target) {}, errMissing},
		{`"agents"`, func(*target) {}, errNotJSON},
	} {
		a := ubuntu(7, "4.2.0")
		test.change(&a)
		w := newWorld(t, a)
		if e := w.ask(commandUpgrade, test.parameters); e.Error != test.want.code || w.tasks.DB.Exists() {
			t.Errorf("%s for %+v: got %+v, want %q and no task", test.parameters, a, e, test.want)
		}
	}
}

func TestUpgrade_WithoutMaster(t *testing.T) {
	w := newWorld(t, ubuntu(7, "4.2.0"))
	w.u.c.AskTasks = func(context.Context, []byte) ([]byte, error) { return nil, errors.New("not connected") }
	if e := w.ask(commandUpgrade, `"agents":[7]`); e.Error != errTaskManager.code || w.u.Status().Waiting != 0 {
		t.Errorf("got %+v and %+v", e, w.u.Status())
	}
}

func TestUpgrade_RestartCancelsPendingTasks(t *testing.T) {
	w := newWorld(t, ubuntu(7, "4.2.0"))
	w.ask(commandUpgrade, `"agents":[7]`)
	w.u = New(w.config)
	w.drain()
	if w.result() != resultStatus[taskdb.Cancelled] || w.received != "" {
		t.Errorf("the status is %q", w.result())
	}
}

// A pending task without a job must be cancelled, and must not block a new upgrade. Such a
// task can be left over from wazuh-modulesd, or from a power failure that lost layout.UpgradesDir.
func TestUpgrade_AbandonedTaskDoesNotBlockTheAgent(t *testing.T) {
	w := newWorld(t, ubuntu(7, "4.2.0"))
	if _, err := w.tasks.DB.Add(t.Context(), taskdb.Task{Agent: 7, Node: "w1", Command: commandUpgrade}); err != nil {
		t.Fatal(err)
	}
	if e := w.ask(commandUpgrade, `"agents":[7]`); e.Task != 2 {
		t.Fatalf("got %+v, want a second task", e)
	}
	w.drain()
	tasks := strings.Join(sqlfile.Read(t, filepath.Join(w.config.Home.Name(), taskFile)), "\n")
	if !strings.Contains(tasks, taskdb.Cancelled) || w.result() != "Updating" || w.received != content {
		t.Errorf("the agent got %q; the tasks are\n%s", w.received, tasks)
	}
}

func TestTaskManager_ExpiresAndDeletesTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &TaskManager{DB: taskdb.New(t.TempDir() + "/tasks.db"), Timeout: time.Minute, Keep: 3 * time.Minute, Log: slog.New(slog.DiscardHandler)}
		ask := func(command, more string) string {
			return string(m.Answer(t.Context(), []byte(`{"origin":{"name":"w1","module":"m"},"command":"`+command+`","parameters":{"agents":[7]`+more+`}}`)))
		}
		go func() { _ = m.Run(t.Context()) }()
		ask(commandUpgrade, "")
		ask(commandUpdate, `,"status":"In progress"`)
		for _, want := range []string{"Timeout reached", "No task in DB"} {
			time.Sleep(100 * time.Second)
			if got := ask(commandResult, ""); !strings.Contains(got, want) {
				t.Errorf("got %s, want %q", got, want)
			}
		}
	})
}

func TestPackageName(t *testing.T) {
	for _, test := range []struct{ platform, version, want string }{
		{"windows", "v4.7.5", "windows/wazuh_agent_v4.7.5_windows.wpk"},
		{"darwin", "v4.7.5", "macos/x86_64/pkg/wazuh_agent_v4.7.5_macos_x86_64.wpk"},
		{"debian", "v4.7.5", "linux/x86_64/wazuh_agent_v4.7.5_linux_x86_64.wpk"},
		{"windows", "v4.14.7", "windows/wazuh_agent_v4.14.7_windows.wpk"},
		{"darwin", "v4.9.0", "macos/pkg/intel64/wazuh_agent_v4.9.0_macos_intel64.pkg.wpk"},
		{"debian", "v4.8.2", "linux/x86_64/wazuh_agent_v4.8.2_linux_x86_64.wpk"},
		{"debian", "v3.3.0", "debian/22/x86_64/wazuh_agent_v3.3.0_debian_22_x86_64.wpk"},
		{"ubuntu", "v3.3.0", "ubuntu/22.04/x86_64/wazuh_agent_v3.3.0_ubuntu_22.04_x86_64.wpk"},
	} {
		a := ubuntu(7, "3.0.0")
		a.Platform = test.platform
		if dir, name, _ := a.packageName(test.version, deb); dir+"/"+name != test.want {
			t.Errorf("got %s/%s, want %s", dir, name, test.want)
		}
	}
}

// By default, a node upgrades agents to its own release, and picks the package type that
// matches the agent's distribution.
func TestUpgrade_PackageTypes(t *testing.T) {
	for _, test := range []struct{ platform, arch, parameters, dir, system string }{
		{"ubuntu", "x86_64", ``, "deb/amd64", "amd64.deb"},
		{"debian", "aarch64", `,"package_type":"rpm"`, "deb/arm64", "arm64.deb"},
		{"debian", "aarch64", `,"package_type":"rpm","force_upgrade":true`, "rpm/aarch64", "aarch64.rpm"},
		{"rocky", "x86_64", `,"force_upgrade":true`, "rpm/x86_64", "x86_64.rpm"},
		{"linuxmint", "x86_64", `,"package_type":"deb"`, "deb/amd64", "amd64.deb"},
		{"linuxmint", "x86_64", ``, "", ""},
	} {
		a := ubuntu(7, "4.7.5")
		a.Platform, a.Arch = test.platform, test.arch
		w := newWorld(t, a)
		w.u.c.Release = wazuhversion.NewCurrent(wazuhversion.Release{Major: 4, Minor: 14, Patch: 7})
		w.files["/linux/"+test.dir+"/versions"] = strings.Replace(w.files["/linux/x86_64/versions"], "v4.7.5", "v4.14.7", 1)
		w.files["/linux/"+test.dir+"/wazuh_agent_v4.14.7_linux_"+test.system+".wpk"] = content
		w.ask(commandUpgrade, `"agents":[7]`+test.parameters)
		want := "Updating"
		if test.dir == "" {
			want = "Error: " + errPlatform.text
		}
		w.drain()
		if w.result() != want {
			t.Errorf("%+v: got %q", test, w.result())
		}
	}
}

func TestUpgrade_MissingDependency(t *testing.T) {
	w := newWorld(t, ubuntu(7, "4.2.0"))
	w.ask(commandUpgrade, `"agents":[7]`)
	w.drain()
	w.ask(commandUpdate, `"agents":[7],"error":1,"status":"Failed"`)
	if got := w.result(); got != "Error: "+errDependency.text {
		t.Errorf("got %q", got)
	}
}

func TestTransfer_LargestChunksFitIntoMessages(t *testing.T) {
	sizes := []int{0}
	send := transfer{file: "a.wpk", ask: func(_ context.Context, _ agent.ID, request []byte) ([]byte, error) {
		sizes = append(sizes, len(request))
		return []byte(`{"error":0}`), nil
	}}
	if err := send.write(t.Context(), strings.NewReader(strings.Repeat("x", 60000)), 60000); err != nil || len(sizes) != 3 || slices.Max(sizes) > 64000 {
		t.Errorf("requests of %v bytes, %v", sizes[1:], err)
	}
}
