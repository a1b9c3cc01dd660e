package doctor

import (
	"context"
	"testing"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/home"
)

func TestExamine_Users(t *testing.T) {
	tests := []struct {
		name         string
		suffix       string // each user's password is the user's name followed by this suffix
		change       func(b *testHome)
		severity     Severity
		text, remedy string
	}{
		{"own passwords", "!", func(*testHome) {}, Fine, "has 2 users", ""},
		{"default passwords", "", func(*testHome) {}, Warning, "wazuh-wui has Wazuh's default password", "testudo users password wazuh-wui"},
		{"readable hashes", "!", func(b *testHome) { b.chmod(userdb.File, 0o644) }, Warning, "mode 0644", "chmod 640"},
		{"writable settings", "!", func(b *testHome) {
			b.write(userdb.SettingsFile, "")
			b.chmod(userdb.SettingsFile, 0o666)
		}, Warning, "may change", "chmod 640"},
		{"leftover passwords", "!", func(b *testHome) { b.write(userdb.PasswordsFile, "") }, Warning, "plain text", "delete the file"},
		{"corrupt", "!", func(b *testHome) { b.write(userdb.File, "junk") }, Error, "not an SQLite database", "backup"},
		{"bad settings", "!", func(b *testHome) { b.write(userdb.SettingsFile, "rbac_mode: grey") }, Error, "white or black", "security.yaml"},
	}
	hasher := password.New(password.Config{Cost: password.Cheap})
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			b := newHome(t, func(*home.Spec) {})
			_, err := userdb.Create(t.Context(), userdb.Config{
				Home: b.dir,
				NewPassword: func(ctx context.Context, user string) (string, string, error) {
					hash, err := hasher.Hash(ctx, user+test.suffix)
					return user + test.suffix, hash, err
				},
			})
			if err != nil {
				t.Fatal(err)
			}
			test.change(b)
			wantFinding(t, Examine(t.Context(), b.dir), "users", test.severity, test.text, test.remedy)
		})
	}
}
