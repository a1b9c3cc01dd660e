package week

import (
	"fmt"
	"time"
)

var (
	guessedAccounts = []string{
		"root", "root", "root", "invalid user admin", "invalid user test", "invalid user oracle", "invalid user ubuntu", "invalid user pi",
	}
	probedPaths = []string{"/wp-admin/", "/administrator/", "/cgi-bin/status", "/vendor/", "/actuator/health", "/login.action", "/owa/"}
	attackPaths = []string{"/.env", "/.git/config", "/item?id=1%20UNION%20SELECT%20NULL", "/download?file=../../etc/passwd"}
)

// botAddresses is the number of outside addresses from which bots come.
const botAddresses = 200

// addBots lets bots visit the hosts that face the internet, day and night. None gets in.
func (w *Week) addBots() {
	bot := func() string { return fmt.Sprint("198.51.100.", 1+w.random.IntN(botAddresses)) }
	w.failLogin(w.Start, w.Hosts[0], "root", bot()) // so the stored alerts reach back a whole week
	for _, day := range w.Days() {
		for _, h := range w.With(WebServer, JumpHost) {
			for range 8 + w.random.IntN(8) {
				w.guess(w.between(day, 0, 24), h, bot())
			}
		}
		for _, h := range w.With(WebServer) {
			for range 6 + w.random.IntN(6) {
				w.probe(w.between(day, 0, 24), h, bot())
			}
		}
	}
}

// attempts returns how often a bot tries. Few are stubborn enough for a rule that counts.
func (w *Week) attempts() int {
	if w.oneIn(40) {
		return 16 + w.random.IntN(8)
	}
	return 1 + w.random.IntN(4)
}

func (w *Week) guess(at time.Time, h *Host, from string) {
	account := pick(w, guessedAccounts...)
	for range w.attempts() {
		at = w.after(at, 6*time.Second)
		w.failLogin(at, h, account, from)
	}
}

func (w *Week) probe(at time.Time, h *Host, from string) {
	for range w.attempts() {
		at = w.after(at, 2*time.Second)
		w.request(at, h, from, pick(w, probedPaths...), 404, "Mozilla/5.0")
	}
	if w.oneIn(4) {
		w.request(at.Add(time.Second), h, from, pick(w, attackPaths...), 404, "Mozilla/5.0")
	}
}

// addScanner adds two rounds of the firm's own scanner over all Linux hosts.
func (w *Week) addScanner() {
	const userAgent = "Mozilla/5.0 (compatible; OpenVAS)"
	for _, daysAgo := range []int{5, 1} {
		at := w.between(w.midnight(daysAgo), 19, 20)
		for _, h := range w.linuxHosts() {
			at = w.after(at, 40*time.Second)
			w.authLog(at, h, "sshd", "banner exchange: Connection from %s port %d: invalid format", ScannerAddress, w.port())
			w.failLogin(at.Add(time.Second), h, "invalid user admin", ScannerAddress)
			if h.Role != WebServer {
				continue
			}
			w.request(at.Add(2*time.Second), h, ScannerAddress, "/", 200, userAgent)
			for i := range 16 {
				w.request(at.Add(time.Duration(3+i)*time.Second), h, ScannerAddress, probedPaths[i%len(probedPaths)], 404, userAgent)
			}
		}
	}
}
