package ctl

import (
	"os"

	"testudo/internal/installation/home"
)

// Account returns the account that runs this command, also through sudo.
func Account() string {
	if sudoer := os.Getenv("SUDO_USER"); sudoer != "" && os.Getuid() == 0 {
		return sudoer
	}
	return home.UserName(os.Getuid())
}
