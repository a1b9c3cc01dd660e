package setupcmd

import (
	"crypto/rand"
	"errors"
	"os"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/textfile"
)

// initSecretFlags are the flags of "testudo init" for the cluster's key and the enrolment
// password.
type initSecretFlags struct {
	Key          string `group:"Secrets:" help:"Key of the cluster: 32 letters and digits. Default: --key-file, else $$TESTUDO_KEY, else a new one on a master. Other users can see --key in the list of processes."`
	KeyFile      string `placeholder:"FILE" group:"Secrets:" help:"Read the key from this file (- for standard input)."`
	Password     bool   `name:"enrol-password" group:"Secrets:" help:"Generate a password that agents need to enrol. Without one, anyone who reaches the node can enrol."`
	PasswordFile string `name:"enrol-password-file" placeholder:"FILE" group:"Secrets:" help:"Take that password from this file (- for standard input), such as another node's etc/authd.pass."`
}

// keyVariable names the environment variable that may hold the cluster key.
const keyVariable = "TESTUDO_KEY"

func (f *initSecretFlags) checkSecrets() error {
	switch {
	case f.Key != "" && f.KeyFile != "":
		return errors.New("--key and --key-file can't be used together")
	case f.Password && f.PasswordFile != "":
		return errors.New("--enrol-password and --enrol-password-file can't be used together")
	case f.KeyFile == "-" && f.PasswordFile == "-":
		return errors.New("--key-file and --enrol-password-file can't both read standard input")
	}
	return nil
}

// addSecrets adds the cluster's key and the enrolment password to spec, if there are any.
func (f *initSecretFlags) addSecrets(spec *home.Spec) (err error) {
	switch {
	case f.Key != "":
		spec.Key = f.Key
	case f.KeyFile == "":
		spec.Key = strings.TrimSpace(os.Getenv(keyVariable))
	default:
		if spec.Key, err = textfile.ReadSecret(f.KeyFile, "key", textfile.Trimmed); err != nil {
			return err
		}
	}
	var password string
	if f.Password {
		password = rand.Text()
	} else if f.PasswordFile != "" {
		password, err = textfile.ReadSecret(f.PasswordFile, "enrolment password", textfile.FirstLine)
	}
	spec.EnrolPassword = config.Secret(password)
	return err
}
