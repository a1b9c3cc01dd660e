package recovery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/api/access/userdb"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/backup"
)

// accessHint follows an error that keeps a restore from comparing the backup with the home.
const accessHint = "; correct this, or add --access backup, which also brings back removed users and old passwords"

// withholdAccess makes the plan's target leave out the access that was revoked in the home since the backup.
func (p *Plan) withholdAccess(ctx context.Context) error {
	p.Withheld = nil
	b := p.archive.Contents
	if b.Kind == backup.Witness || p.Access == ledger.AccessOfBackup {
		return nil
	}
	if b.Kind == backup.Master {
		if err := p.withholdUsers(ctx); err != nil {
			return fmt.Errorf("%w%s", err, accessHint)
		}
	}
	if !p.target.IsSameDisk && !p.KnowsUsers { // the settings may be those of a new installation
		return nil
	}
	if err := p.withholdSettings(); err != nil {
		return fmt.Errorf("%w%s", err, accessHint)
	}
	return nil
}

// withholdUsers adds the users' files to the target, unless those of the archive can stay as they are.
func (p *Plan) withholdUsers(ctx context.Context) error {
	present, err := userdb.RecordsInHome(ctx, p.Dir)
	if err != nil {
		return err
	}
	archived := userdb.RecordsInFiles(p.archive.Text(userdb.File), p.archive.Text(userdb.SettingsFile))
	p.KnowsUsers = userdb.HaveSameOrigin(present, archived)
	if p.Access == ledger.AccessOfPresent {
		if present == nil {
			return errors.New("--access current needs the present users, but " + userdb.File + " is missing or damaged")
		}
		p.KnowsUsers = true
	}
	if !p.KnowsUsers {
		return nil
	}

	if _, err := os.Lstat(filepath.Join(p.Dir, userdb.PasswordsFile)); err != nil { // the operator has put the first passwords away
		p.target.Drop = append(p.target.Drop, userdb.PasswordsFile)
	}
	r := ledger.Restore{Present: present, Backup: archived, IsCurrent: true, Access: p.Access}
	outcome := ledger.Declarations{userdb.Table}.Restore(map[*ledger.Declaration]ledger.Restore{userdb.Table: r}, time.Time{})
	p.Withheld = outcome.Notes
	records := outcome.Tables[userdb.Table]
	if records.Equal(archived) {
		return nil
	}
	database, security, err := userdb.FilesOf(records)
	if err != nil {
		return err
	}
	p.target.Extra[userdb.File] = database
	if security == nil {
		p.target.Drop = append(p.target.Drop, userdb.SettingsFile)
	} else {
		p.target.Extra[userdb.SettingsFile] = security
	}
	return nil
}

// withholdSettings adds the settings' files to the target, as far as they must differ from the archive's.
func (p *Plan) withholdSettings() error {
	archived, present := settings.Set{}, settings.Set{}
	for _, file := range settings.AccessFiles {
		if text := p.archive.Text(file); text != nil {
			archived[file] = text
		}
		text, err := os.ReadFile(filepath.Join(p.Dir, file))
		if err == nil {
			present[file] = text
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	restored, notes := archived.WithoutRevoked(present)
	p.Withheld = append(p.Withheld, notes...)
	for _, file := range settings.AccessFiles {
		switch text := restored[file]; {
		case bytes.Equal(text, archived[file]):
		case bytes.Equal(text, present[file]):
			p.target.Keep = append(p.target.Keep, file)
		default:
			p.target.Extra[file] = text
		}
	}
	return nil
}
