package mounted

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/identity"
	"testudo/internal/testkit/check"
)

// directory returns a directory with these files. A content that begins with "->" makes a link.
func directory(t *testing.T, pairs ...string) string {
	dir := t.TempDir()
	for i := 0; i < len(pairs); i += 2 {
		file := filepath.Join(dir, pairs[i])
		check.Must(t, os.MkdirAll(filepath.Dir(file), 0o700))
		if target, ok := strings.CutPrefix(pairs[i+1], "->"); ok {
			check.Must(t, os.Symlink(target, file))
		} else {
			check.Must(t, os.WriteFile(file, []byte(pairs[i+1]), 0o600))
		}
	}
	return dir
}

func TestRead(t *testing.T) {
	got, err := Dirs{
		Settings: directory(t, "..1/rules__a.xml", "a", "..data", "->..1", "rules__a.xml", "->..data/rules__a.xml", "lists/b", "", "api.yaml", "c", "api.yaml~", "d"),
		Secrets:  directory(t, "masters", "m", "workers", "w", "authd.pass", "p"),
	}.Read()
	check.Must(t, err)
	want := Files{"etc/rules/a.xml": []byte("a"), "etc/lists/b": {}, "api/configuration/api.yaml": []byte("c"), "etc/authd.pass": []byte("p")}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestRead_TakesOnlyTheTLSFilesThatASettingNames(t *testing.T) {
	got, err := Dirs{
		Settings: directory(t, "testudo.yaml", "sso: {ca_file: etc/tls.crt}"),
		Secrets:  directory(t, CertificateFile, "c", KeyFile, "k"),
	}.Read()
	check.Must(t, err)
	if string(got["etc/tls.crt"]) != "c" || got["etc/tls.key"] != nil {
		t.Errorf("got %q", got)
	}
}

func TestRead_Refusals(t *testing.T) {
	for want, dir := range map[string]string{
		"no such file":        filepath.Join(t.TempDir(), "unmounted"),
		"regular file for":    directory(t, "a__..__..__bin__x", ""),
		"second mounted file": directory(t, "rules/a", "", "rules__a", ""),
		"too many levels":     directory(t, "loop", "->."),
		"another directory":   directory(t, "backup.keys", "a:b", "testudo.yaml", "backup: {credentials_file: etc/backup.keys}"),
		"each node's own":     directory(t, "client.keys", ""),
	} {
		files, err := Dirs{Settings: dir}.Read()
		if err == nil {
			_, err = files.Settings()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestInvitations_RefusesWeakSecrets(t *testing.T) {
	secret := strings.Repeat("s", 32)
	for want, masters := range map[string]string{"at least 32": secret[1:], "any worker could": secret + "\n"} {
		dirs := Dirs{Secrets: directory(t, "masters", masters, "workers", secret)}
		if _, err := dirs.Invitations(identity.Eligible); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), secret[1:]) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestSettings_KeepsTheEnrolmentPassword(t *testing.T) {
	for auth, usesPassword := range map[string]bool{"<purge>yes</purge>": false, "<use_password>no</use_password>": false, "<use_password>yes</use_password>": true} {
		files := Files{"etc/ossec.conf": []byte("<ossec_config><auth>" + auth + "</auth></ossec_config>")}
		_, err := files.Settings()
		check.Must(t, err)
		files["etc/authd.pass"] = []byte("secret")
		if _, err := files.Settings(); (err == nil) != usesPassword {
			t.Errorf("%s: got the error %v", auth, err)
		}
	}
	_, err := Files{"etc/authd.pass": []byte("secret")}.Settings()
	check.Must(t, err)
}
