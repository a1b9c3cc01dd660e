package managerapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"

	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// trialFile is a backup of ossec.conf that exists while a new configuration is being
// validated. wazuh-execd can only validate etc/ossec.conf, so a new configuration has
// to be written there before it is known to be valid. trialFile holds one line with the
// SHA-256 of the new configuration, followed by the previous configuration.
const trialFile = "etc/.testudo-ossec.conf"

// tryConf replaces ossec.conf with the new text and asks wazuh-execd to validate it. If
// validation fails, it restores the previous content. If the process dies in between or
// the rollback fails, EndTrial restores the file later. Errors: errcode.BackupFailed,
// ConfigWrite and the errors of askExecutor.
func (a *API) tryConf(ctx context.Context, text, before []byte) error {
	private := atomicfile.Options{Mode: 0o600, Sync: true}
	if err := atomicfile.Write(a.cfg.Home, trialFile, encodeTrial(text, before), private); err != nil {
		return errcode.Wrap(errcode.BackupFailed, atomicfile.Advice(err, nil), err)
	}
	err := a.writeConf(text)
	if err == nil {
		err = a.askExecutor(ctx)
	}
	if err == nil {
		err = removeTrialFile(a.cfg.Home) // removing the backup makes the change final
	}
	if err == nil {
		return nil
	}
	if back := a.writeConf(before); back != nil { // keep the backup: it is the only copy of the old configuration
		return errors.Join(err, back)
	}
	return errors.Join(err, removeTrialFile(a.cfg.Home))
}

func encodeTrial(text, before []byte) []byte {
	return append(append([]byte(digestOf(text)), '\n'), before...)
}

func digestOf(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// HasTrial reports whether an update of ossec.conf is unfinished in the installation at
// dir: the new file is being validated, or the process died during its validation.
func HasTrial(dir string) bool { return exists(filepath.Join(dir, trialFile)) }

// EndTrial rolls back an interrupted update of ossec.conf in the installation at dir,
// and reports whether it restored the previous file. It keeps an ossec.conf that was
// edited after the interruption. It must not run concurrently with an update.
func EndTrial(dir string) (undone bool, err error) {
	if !HasTrial(dir) {
		return false, nil
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("roll back an interrupted update of ossec.conf: %w", err)
		}
	}()
	home, err := confine.Open(dir)
	if err != nil {
		return false, err
	}
	defer home.Close()
	data, err := readFile(filepath.Join(dir, trialFile), maxConfBytes+2*sha256.Size+1)
	if err != nil {
		return false, err
	}
	tried, before, ok := bytes.Cut(data, []byte("\n"))
	if !ok || len(tried) != 2*sha256.Size {
		return false, fmt.Errorf("%s is not a valid backup of ossec.conf; remove it", trialFile)
	}
	now, err := readFile(filepath.Join(dir, config.ConfPath), maxConfBytes)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if undone = digestOf(now) == string(tried); undone {
		durable := atomicfile.Options{Sync: true}
		if err := atomicfile.Write(home, config.ConfPath, before, durable); err != nil {
			return false, err
		}
	}
	return undone, removeTrialFile(home)
}

// removeTrialFile removes trialFile and syncs its directory, so the file cannot
// reappear after a power failure.
func removeTrialFile(home confine.Dir) error {
	if err := home.Remove(trialFile); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return errcode.Wrap(errcode.ConfigWrite, nil, err)
	}
	dir, err := home.Open(path.Dir(trialFile))
	if err != nil {
		return errcode.Wrap(errcode.ConfigWrite, nil, err)
	}
	if err := errors.Join(dir.Sync(), dir.Close()); err != nil {
		return errcode.Wrap(errcode.ConfigWrite, nil, err)
	}
	return nil
}
