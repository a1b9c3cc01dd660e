package enrolport

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/textfile"
)

const (
	maxPassword = 4096
	// passwordBytes is the number of random bytes in a generated password.
	passwordBytes = 16
	passwordMode  = 0o640
)

// ErrPassword is returned, wrapped, when the password file has no usable password.
var ErrPassword = errors.New("the first line must be a password of at least two bytes")

// Password returns the enrolment password, like ReadPassword. If the file doesn't
// exist, Password creates it with a random password and logs the file's name
// (docs/reference/settings.md#auth-enrolment).
func Password(root confine.Dir, log *slog.Logger) (agent.Secret, error) {
	password, err := ReadPassword(root)
	if errors.Is(err, fs.ErrNotExist) {
		return newPassword(root, log)
	}
	warnAboutPassword(password, log)
	return password, err
}

// PasswordWarning returns a warning if a password has invisible characters, else "".
func PasswordWarning(password agent.Secret) string {
	if text := password.Reveal(); text == strings.TrimSpace(text) && !textfile.HasHiddenSpace(text) {
		return ""
	}
	return "The password in " + layout.EnrolPassword + " begins or ends with a blank, or has an invisible space. Agents must send that too; remove it unless they do."
}

func warnAboutPassword(password agent.Secret, log *slog.Logger) {
	if warning := PasswordWarning(password); warning != "" && log != nil {
		log.Warn(warning)
	}
}

// ReadPassword returns the first line of etc/authd.pass in the installation directory
// root. Its errors include fs.ErrNotExist, ErrPassword and openfile.ErrNotRegular.
func ReadPassword(root confine.Dir) (agent.Secret, error) {
	f, _, err := openfile.Regular(root.OpenFile, layout.EnrolPassword)
	if err != nil {
		return agent.Secret{}, fmt.Errorf("read password for enrolment: %w", openfile.WithAdvice(err))
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, 8*maxPassword)) // enough for the longest password, even in UTF-32
	if err != nil {
		return agent.Secret{}, fmt.Errorf("read password for enrolment: %w", err)
	}
	password, err := textfile.FirstLine(data)
	if err != nil {
		return agent.Secret{}, fmt.Errorf("read password for enrolment %s: %w", layout.EnrolPassword, err)
	}
	if len(password) >= maxPassword {
		return agent.Secret{}, fmt.Errorf("read password for enrolment %s: first line longer than %d bytes", layout.EnrolPassword, maxPassword)
	}
	if len(password) < 2 {
		return agent.Secret{}, fmt.Errorf("read password for enrolment %s: %w", layout.EnrolPassword, ErrPassword)
	}
	return agent.NewSecret(password), nil
}

func newPassword(root confine.Dir, log *slog.Logger) (agent.Secret, error) {
	var b [passwordBytes]byte
	if _, err := rand.Read(b[:]); err != nil {
		return agent.Secret{}, fmt.Errorf("make password for enrolment: %w", err)
	}
	password := hex.EncodeToString(b[:])
	options := atomicfile.Options{Mode: passwordMode, Sync: true}
	if err := atomicfile.Write(root, layout.EnrolPassword, []byte(password+"\n"), options); err != nil {
		return agent.Secret{}, fmt.Errorf("make password for enrolment: %w", err)
	}
	if log != nil {
		log.Info("Random password chosen for agent authentication; read it in " + layout.EnrolPassword + ".")
	}
	return agent.NewSecret(password), nil
}
