package doctor

import (
	"context"
	"path/filepath"
	"testing"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/home"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

func TestExamine_Users(t *testing.T) {
	storeRule := func(rule string) func(*testHome) { // as an earlier release does
		return func(b *testHome) {
			db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{
				Path: filepath.Join(b.dir, userdb.File), Existing: true, Readers: 1,
				Setup: func(c *sqlitedb.Conn) error {
					return sqlitedb.Exec(c, "REPLACE INTO rules VALUES (100, 'old', ?, NULL)", rule)
				},
			})
			check.Must(t, err)
			check.Must(t, db.Close())
		}
	}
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
		{"a pattern that narrows", "!", storeRule(`{"MATCH": {"g": "r'^ops$'"}}`), Warning, "100, old, has the pattern r'^ops$', which must now", "rules/100"},
		{"a pattern that widens", "!", storeRule(`{"NOT": {"MATCH": {"g": "r'guest'"}}}`), Warning, "more people may get", "rules/100"},
		{"a malformed pattern", "!", storeRule(`{"MATCH": {"g": ["r'a'", "r'^op"]}}`), Warning, "r'^op, which is malformed", "rules/100"},
		{"a pattern that stays", "!", storeRule(`{"MATCH": {"g": "r'^ops$$'"}}`), Fine, "has 2 users", ""},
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
