package confine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

const machineMounts = `21 1 254:0 / / rw,relatime shared:1 - ext4 /dev/vda rw
22 21 0:22 / /run rw,nosuid shared:5 - tmpfs tmpfs rw,mode=755
23 21 0:24 / /dev/shm rw shared:3 - tmpfs tmpfs rw
`

const serviceMounts = machineMounts + `31 21 254:0 /etc /etc ro master:1 - ext4 /dev/vda rw
32 21 0:22 /systemd/inaccessible/dir /run/user ro master:5 - tmpfs tmpfs rw
33 21 254:0 /var/tmp/systemd-private-1-testudo.service-a/tmp /var/tmp rw - ext4 /dev/vda rw
34 33 254:0 /var/tmp/shown /var/tmp/shown ro - ext4 /dev/vda rw
35 21 0:40 / /dev ro - tmpfs tmpfs rw
36 21 0:22 /systemd/inaccessible/dir /my\040logs ro - tmpfs tmpfs rw
`

func TestCover_NamesTheSetting(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	check.Must(t, os.Symlink("/var/tmp/missing", link))
	s := newSandbox(parseMounts(serviceMounts), parseMounts(machineMounts))
	for path, want := range map[string]string{
		"/var/tmp":          "PrivateTmp=no",
		"/var/tmp/a/b.log":  "PrivateTmp=no",
		link + "/b.log":     "PrivateTmp=no",
		"/run/user/1/a.log": "ProtectHome=read-only",
		"/dev/a.log":        "PrivateDevices=no",
		"/my logs/a.log":    "InaccessiblePaths=",
		"/var/tmp/shown/a":  "",
		"/var/tmpx/a.log":   "",
		"/dev/shm/a.log":    "",
		"/run/a.log":        "",
		"/etc/a.log":        "",
	} {
		cover := s.coverOf(path)
		if (cover == "") != (want == "") || !strings.Contains(cover.Remedy(false), want) {
			t.Errorf("%s has the cover %q, want one with %q", path, cover, want)
		}
	}
}

func TestCover_DependsOnTheParent(t *testing.T) {
	own := parseMounts(serviceMounts)
	if s := newSandbox(own, own); s != nil {
		t.Errorf("with the parent's mounts: %v", s)
	}
	if s := newSandbox(own, nil); !s["/var/tmp"] || !s["/run/user"] || s["/run"] {
		t.Errorf("with a hidden parent: %v", s)
	}
}

func TestCover_LoopOfLinksEnds(t *testing.T) {
	link := filepath.Join(t.TempDir(), "loop")
	check.Must(t, os.Symlink("loop/loop", link))
	if cover := (sandbox{"/hidden": true}).coverOf(link); cover != "" {
		t.Error(cover)
	}
}
