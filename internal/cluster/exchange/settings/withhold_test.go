package settings

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

func TestRestore_WithholdsRevokedAccess(t *testing.T) {
	const needsPassword = "<use_password>yes</use_password>"
	const signOn = "sso: {issuer: 'https://id.example.org', client_id: testudo, page_url: 'https://testudo.example.org'}\n"
	files := func(auth, password, yaml string) Set {
		s := Set{
			config.ConfPath: []byte("<ossec_config>\n<auth>" + auth + "</auth>\n</ossec_config>\n"),
			layout.Settings: []byte("auto_rebalance: false\n" + yaml),
		}
		if password != "" {
			s[layout.EnrolPassword] = []byte(password + "\n")
		}
		return s
	}
	open, leaked := files("", "", ""), files(needsPassword, "leaked", "")
	confirmed := files("", "", "")
	confirmed[layout.LocalInternalOptions] = []byte(config.OpenEnrolmentOption + "=1\n")
	for name, c := range map[string]struct {
		backup, present Set
		password        string // "?" for a random one
		hasSignOn       bool
		isConfirmed     bool
		note            string
	}{
		"unchanged":       {backup: files(needsPassword, "same", signOn), present: files(needsPassword, "same", signOn), password: "same", hasSignOn: true},
		"new password":    {backup: leaked, present: files(needsPassword, "fresh", ""), password: "fresh", note: "stays"},
		"first password":  {backup: open, present: files(needsPassword, "fresh", ""), password: "fresh", note: "stays"},
		"opened since":    {backup: leaked, present: open, password: "leaked"},
		"certificates":    {backup: leaked, present: files("<ssl_agent_ca>etc/ca.pem</ssl_agent_ca>", "", ""), password: "?", note: "new password"},
		"closed":          {backup: open, present: files("<remote_enrollment>no</remote_enrollment>", "", ""), password: "?", note: "new password"},
		"still confirmed": {backup: confirmed, present: confirmed, isConfirmed: true},
		"withdrawn":       {backup: confirmed, present: open, note: "unconfirmed"},
		"password since":  {backup: confirmed, present: leaked, password: "leaked", note: "stays"},
		"sign-on removed": {backup: files("", "", signOn), present: open, note: "turned off"},
	} {
		r := ledger.Restore{
			Backup:    ledger.Records{packKeys[0]: c.backup.encode()},
			Present:   ledger.Records{packKeys[0]: c.present.encode()},
			IsCurrent: true,
		}
		outcome := ledger.Declarations{Table}.Restore(map[*ledger.Declaration]ledger.Restore{Table: r}, time.Time{})
		restored, err := decodeShared(outcome.Tables[Table][packKeys[0]])
		check.Must(t, err)
		draft := new(home).draftOf(restored)
		password := passwordIn(draft)
		if len(password) > 20 {
			password = "?"
		}
		notes := strings.Join(outcome.Notes, " ")
		hasNote := strings.Contains(notes, c.note) && (c.note == "") == (notes == "")
		if draft.Config().Auth.OpenConfirmed != c.isConfirmed {
			t.Errorf("%s: got the options %q", name, restored[layout.LocalInternalOptions])
		}
		if cfg := draft.Config(); password != c.password || cfg.SSO.IsUsed() != c.hasSignOn || cfg.Testudo.AutoRebalance || !hasNote {
			t.Errorf("%s: got the notes %q and the files %q", name, notes, restored)
		}
	}
}
