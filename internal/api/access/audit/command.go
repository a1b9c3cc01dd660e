package audit

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// Command is the audit record of a local command that is running. The node may be stopped.
type Command struct{ slot slot }

// BeginCommand is like Log.Begin, for the home in dir. The caller must call End or Cancel.
func BeginCommand(dir string, e Entry) (*Command, error) {
	root, err := home.Open(dir)
	if err != nil {
		return nil, err
	}
	c := &Command{slot{home: root}}
	e.Outcome = Unknown
	_ = c.slot.write(lineOf(e)) // End tries again, since the command may free the disk
	return c, nil
}

// End stores the entry of the finished command durably.
func (c *Command) End(e Entry) error {
	defer c.slot.home.Close()
	defer c.slot.release()
	finished := lineOf(e)
	logErr := appendToLog(c.slot.home, finished)
	if err := c.slot.write(finished); err != nil {
		return err
	}
	return errors.Join(c.slot.sync(), logErr)
}

// Cancel withdraws the audit record of a command that hasn't tried to change anything. c may be nil.
func (c *Command) Cancel() {
	if c != nil {
		c.slot.discard()
		c.slot.home.Close()
	}
}

// appendToLog adds a line to the audit log, which a running node has open too. It skips a log that is
// a link or a device, because the node's account could make root write to any file.
func appendToLog(root confine.Dir, l line) error {
	flags := os.O_WRONLY | os.O_APPEND
	seen, err := root.Lstat(layout.AuditLog)
	isNew := err != nil
	if isNew {
		flags |= os.O_CREATE | os.O_EXCL
	} else if !seen.Mode().IsRegular() {
		return nil
	}
	file, err := root.OpenFile(layout.AuditLog, flags, 0o640)
	if err != nil {
		return err
	}
	defer file.Close()
	opened, err := file.Stat()
	if err != nil {
		return err
	}
	if !isNew && !os.SameFile(seen, opened) {
		return fmt.Errorf("%s was replaced meanwhile", layout.AuditLog)
	}
	_, err = file.Write(l.encode())
	return err
}

// OfThisProcess returns an entry with the account that runs this process, the user who has switched
// to that account, and the client of the SSH session.
func OfThisProcess() Entry {
	e := Entry{User: home.UserName(os.Getuid()), SudoUser: os.Getenv("SUDO_USER")}
	if e.SudoUser == "" { // su and doas keep only the kernel's id of the login
		text, _ := os.ReadFile("/proc/self/loginuid")                      // not every kernel has it
		if id, err := strconv.ParseInt(string(text), 10, 32); err == nil { // an unset id is out of range
			e.SudoUser = home.UserName(int(id))
		}
	}
	if e.SudoUser == e.User {
		e.SudoUser = ""
	}
	client, _, _ := strings.Cut(os.Getenv("SSH_CONNECTION"), " ")
	e.Address, _ = netip.ParseAddr(client) // the zero address without SSH
	return e
}
