package mail

import (
	"crypto/sha256"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"strings"
	"time"
	"unicode"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
)

const (
	maxSubject = 126 // bytes
	maxSMS     = 127 // maximum bytes of the log in the "sms" format
	maxLine    = 998 // bytes that SMTP allows in a line, without its end
)

// lineEnds normalises all line ends to CRLF. Otherwise a bare CR or LF in an alert could
// make some SMTP servers end the message early.
var lineEnds = strings.NewReplacer("\r\n", "\r\n", "\r", "\r\n", "\n", "\r\n")

// compose returns the headers and the body of the mail for some alerts.
func compose(c *config.Mail, r recipient, alerts []*forward.Alert, now time.Time) string {
	subject, body := content(c, r.format, alerts)
	return encode(c, r, subject, body, fmt.Append(nil, r, len(alerts), alerts[0].Record), now)
}

// encode returns a mail's headers and body. The Message-ID is derived from identity.
func encode(c *config.Mail, r recipient, subject, body string, identity []byte, now time.Time) string {
	body = lineEnds.Replace(body)
	var b strings.Builder
	header := func(name, value string) { b.WriteString(name + ": " + value + "\r\n") }
	header("To", "<"+r.address+">")
	header("From", "Wazuh <"+c.From+">")
	if c.ReplyTo != "" {
		header("Reply-To", "Wazuh <"+c.ReplyTo+">")
	}
	header("Date", now.Format(time.RFC1123Z))
	if c.IDSName != "" && r.format != config.MailSMS {
		header("X-IDS-OSSEC", headerText(c.IDSName))
	}
	header("Subject", headerText(subject))
	// Derive the Message-ID from the content, so that a mailbox can recognise a repeated
	// delivery as a duplicate.
	id := sha256.Sum256(identity)
	header("Message-ID", fmt.Sprintf("<%x@%s>", id[:16], c.From[strings.LastIndexByte(c.From, '@')+1:]))
	if isPlain(body) {
		return b.String() + "\r\n" + body
	}
	header("MIME-Version", "1.0")
	header("Content-Type", "text/plain; charset=utf-8")
	header("Content-Transfer-Encoding", "quoted-printable")
	b.WriteString("\r\n")
	encoder := quotedprintable.NewWriter(&b)
	_, _ = encoder.Write([]byte(body)) // writing to a Builder can't fail
	_ = encoder.Close()
	return b.String()
}

// content returns the subject and the body. The subject is that of the first alert with
// the highest level.
func content(c *config.Mail, format config.MailFormat, alerts []*forward.Alert) (subject, body string) {
	top := alerts[0]
	if format == config.MailSMS {
		return cut(fmt.Sprintf("Wazuh %d - %d - %s", top.Level, top.RuleID, top.Description), maxSubject), cut(logOf(top, c.FromText), maxSMS)
	}
	var b strings.Builder
	for _, a := range alerts {
		writeNotification(&b, a, c.FromText)
		if a.Level > top.Level {
			top = a
		}
	}
	origin := top.Origin
	if c.FromText {
		origin, _, _ = strings.Cut(origin, "->")
	}
	subject = fmt.Sprintf("Wazuh notification - %s - Alert level %d", origin, top.Level)
	if c.FullSubject {
		subject = fmt.Sprintf("Wazuh alert - %s - Level %d - %s", origin, top.Level, top.Description)
	}
	return cut(subject, maxSubject), b.String()
}

// cut returns at most limit bytes of text, without incomplete characters.
func cut(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

// headerText makes any text safe as the value of a header.
func headerText(text string) string {
	return mime.QEncoding.Encode("utf-8", strings.Map(func(c rune) rune {
		if unicode.IsControl(c) {
			return ' '
		}
		return c
	}, text))
}

// isPlain reports whether SMTP can carry a body without an encoding.
func isPlain(body string) bool {
	for line := range strings.SplitSeq(body, "\r\n") {
		if len(line) > maxLine || strings.ContainsFunc(line, func(c rune) bool { return c == 0 || c > unicode.MaxASCII }) {
			return false
		}
	}
	return true
}
