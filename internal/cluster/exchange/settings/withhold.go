package settings

import (
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strings"

	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
)

// This file keeps a restore from bringing back the settings that let somebody in: an earlier enrolment
// password, open enrolment, and single sign-on (docs/reference/backup.md#access-after-a-restore).

const enrolmentPassword = "enrolment.password" //nolint:gosec // only the name of a setting

// AccessFiles lists the files that WithoutRevoked reads and changes.
var AccessFiles = []string{config.ConfPath, layout.Settings, layout.LocalInternalOptions, layout.EnrolPassword}

// withholdRevoked is the ledger.WithholdFunc of Table.
func withholdRevoked(r ledger.Restore) (ledger.Records, []string) {
	backup, backupErr := decodeShared(r.Backup[packKeys[0]])
	present, presentErr := decodeShared(r.Present[packKeys[0]])
	if backupErr != nil || presentErr != nil { // the nodes didn't follow the master then, or don't now
		return r.Backup, nil
	}
	restored, notes := backup.WithoutRevoked(present)
	if restored.equal(backup) {
		return r.Backup, notes
	}
	records := maps.Clone(r.Backup)
	records[packKeys[0]] = restored.encode()
	return records, notes
}

// WithoutRevoked returns the files s of a backup without the access that the present files no longer
// grant, and notes for the operator.
func (s Set) WithoutRevoked(present Set) (restored Set, notes []string) {
	if s[config.ConfPath] == nil || present[config.ConfPath] == nil {
		return s, nil
	}
	var anywhere home // the settings that matter here don't depend on the home
	now := anywhere.draftOf(present)
	restored = s
	for _, withhold := range []func(restored, present *confedit.Draft) (string, error){withholdEnrolment, withholdOpen, withholdSignOn} {
		draft := anywhere.draftOf(restored)
		note, err := withhold(draft, now)
		if err != nil {
			note = "The backup's settings may give access back, because they can't be edited: " + err.Error() + "."
		} else {
			restored = draft.Files()
		}
		if note != "" {
			notes = append(notes, note)
		}
	}
	return restored, notes
}

// withholdEnrolment keeps the present enrolment password. If enrolment has been closed or needs a client
// certificate since the backup, it sets a new password instead.
func withholdEnrolment(restored, present *confedit.Draft) (note string, _ error) {
	then, now := restored.Config().Auth, present.Config().Auth
	isClosed := func(a config.Auth) bool { return !a.Present || a.Disabled || !a.RemoteEnrollment }
	needsOtherCertificate := now.AgentCA != "" && now.AgentCA != then.AgentCA
	password := passwordIn(present)
	switch {
	case !isClosed(then) && (isClosed(now) || needsOtherCertificate):
		return "Enrolment was restricted since the backup, so it gets a new password; 'testudo agents setup' prints it.",
			restored.Set(enrolmentPassword, rand.Text())
	case password == "" || password == passwordIn(restored):
		return "", nil
	}
	return "The enrolment password stays the present one. After a break-in, change it with 'testudo config set enrolment.password'.",
		restored.Set(enrolmentPassword, password)
}

// withholdOpen drops the backup's confirmation of open enrolment if it has been withdrawn since.
func withholdOpen(restored, present *confedit.Draft) (note string, _ error) {
	if !restored.Config().Auth.OpenConfirmed || present.Config().Auth.OpenConfirmed {
		return "", nil
	}
	return "Open enrolment stays unconfirmed; 'testudo config set enrolment.open true' confirms it again.", restored.Unset("enrolment.open")
}

// passwordIn returns the password that agents need to enrol, or "".
func passwordIn(d *confedit.Draft) string {
	key, _ := d.Key(enrolmentPassword) // it exists
	values, _ := d.Get(key)
	return strings.Join(values, "")
}

// withholdSignOn turns single sign-on off if the backup trusts a provider that the present settings don't.
func withholdSignOn(restored, present *confedit.Draft) (note string, err error) {
	then, now := restored.Config().SSO, present.Config().SSO
	if !then.IsUsed() || then.Issuer == now.Issuer && then.ClientID == now.ClientID {
		return "", nil
	}
	keys := slices.DeleteFunc(restored.Keys(), func(k *confedit.Key) bool { return !strings.HasPrefix(k.Path, "sso.") })
	for _, k := range keys {
		err = errors.Join(err, restored.Unset(k.Path))
	}
	return "Single sign-on is turned off, because its provider was removed or replaced since the backup; set it up again.", err
}
