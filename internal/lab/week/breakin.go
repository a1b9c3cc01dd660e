package week

import (
	"fmt"
	"time"
)

// BreakIn is the one attack of the week that succeeds.
type BreakIn struct {
	Address       string // the intruder's, outside the firm
	Account       string // the account whose password the intruder guesses
	AddedAccount  string // the account that the intruder adds on First
	First, Second *Host  // a web server, and the database that the intruder reaches from there
	Start, End    time.Time
}

// planBreakIn chooses the facts of the break-in. It begins in the night, three days before the last day.
func (w *Week) planBreakIn() {
	w.BreakIn = BreakIn{
		Address:      fmt.Sprint("203.0.113.", 20+w.random.IntN(200)),
		Account:      "deploy",
		AddedAccount: pick(w, "support", "sysmon", "updater"),
		First:        w.With(WebServer)[0],
		Second:       w.With(Database)[0],
		Start:        w.between(w.midnight(3), 1, 4),
	}
}

func (w *Week) addBreakIn() {
	b := &w.BreakIn
	at := b.Start
	next := func(most time.Duration) time.Time {
		at = w.after(at, most)
		return at
	}
	for range 20 + w.random.IntN(12) {
		w.failLogin(next(5*time.Second), b.First, b.Account, b.Address)
	}
	w.logIn(next(5*time.Second), b.First, "password", b.Account, b.Address)
	w.sudo(next(2*time.Minute), b.First, b.Account, "/usr/bin/cat /etc/shadow")

	w.sudo(next(3*time.Minute), b.First, b.Account, "/usr/sbin/useradd -m -G sudo "+b.AddedAccount)
	w.authLog(next(time.Second), b.First, "useradd",
		"new user: name=%[1]s, UID=1007, GID=1007, home=/home/%[1]s, shell=/bin/bash, from=/dev/pts/0", b.AddedAccount)
	w.authLog(next(time.Second), b.First, "useradd", "add '%s' to group 'sudo'", b.AddedAccount)
	w.changeFile(next(time.Second), b.First, file{"/etc/passwd", "rw-r--r--", b.AddedAccount})
	w.addKey(next(2*time.Minute), b.First)

	w.logIn(next(12*time.Minute), b.Second, "password", b.Account, b.First.Address)
	w.sudo(next(time.Minute), b.Second, b.Account, "/usr/bin/pg_dumpall -f /tmp/.cache.sql")
	w.addKey(next(4*time.Minute), b.Second)
	const job = "/etc/cron.d/cache-refresh"
	w.sudo(next(2*time.Minute), b.Second, b.Account, "/usr/bin/tee "+job)
	w.addFile(next(time.Second), b.Second, file{job, "rw-r--r--", b.Address})
	b.End = at
}

// addKey lets the intruder leave an SSH key for root.
func (w *Week) addKey(at time.Time, h *Host) {
	const keys = "/root/.ssh/authorized_keys"
	w.sudo(at.Add(-50*time.Millisecond), h, w.BreakIn.Account, "/usr/bin/tee -a "+keys)
	w.addFile(at, h, file{keys, "rw-------", w.BreakIn.Address})
}
