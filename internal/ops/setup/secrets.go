package setup

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"
	"strings"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/textfile"
)

// Secrets are the sources of a new node's secrets. The file "-" is standard input.
type Secrets struct {
	Key          string // the cluster's key; the default is KeyFile, then $TESTUDO_KEY
	KeyFile      string
	Password     bool   // generate an enrolment password, which is also the default
	PasswordFile string // take the enrolment password from this file
	Open         bool   // let agents enrol without a password
}

// keyVariable names the environment variable that may hold the cluster key.
const keyVariable = "TESTUDO_KEY"

// minEnrolPassword is the length of the shortest password that the enrolment port accepts.
const minEnrolPassword = 2

// addTo adds the cluster's key to spec, if there is one, and the enrolment password.
func (s *Secrets) addTo(spec *home.Spec) (err error) {
	switch {
	case s.Key != "":
		spec.Key = s.Key
	case s.KeyFile == "":
		spec.Key = strings.TrimSpace(os.Getenv(keyVariable))
	default:
		if spec.Key, err = textfile.ReadSecret(s.KeyFile, "key", textfile.Trimmed); err != nil {
			return err
		}
	}
	var password string
	switch {
	case s.Open:
		return nil
	case s.PasswordFile == "":
		password = rand.Text()
	default:
		if password, err = textfile.ReadSecret(s.PasswordFile, "enrolment password", textfile.FirstLine); err != nil {
			return err
		}
	}
	if len(password) < minEnrolPassword {
		return fmt.Errorf("the first line of %s must be an enrolment password of at least %d bytes", s.PasswordFile, minEnrolPassword)
	}
	spec.EnrolPassword = config.Secret(password)
	return nil
}

// addMasters adds the list of masters and their key to the settings of a new home.
func (o *Init) addMasters(spec *home.Spec, isNew bool) (err error) {
	if len(o.Masters) == 0 {
		return nil
	}
	spec.Masters = o.Masters
	if !isNew {
		return fmt.Errorf("--masters is only for a new home; edit %s, or use 'testudo ctl masters add'", layout.Settings)
	}
	var key masterport.Key
	switch {
	case o.MastersKeyFile != "":
		if key, err = masterport.ReadKey(o.MastersKeyFile); err != nil {
			return err
		}
	case spec.Role == string(config.Master):
		_, _ = rand.Read(key[:]) // never fails
	default:
		return nil
	}
	spec.MastersKey = config.Secret(hex.EncodeToString(key[:]))
	return nil
}
