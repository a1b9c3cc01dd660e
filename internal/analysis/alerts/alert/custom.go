package alert

import (
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
)

// customToken is a placeholder in custom_alert_output, such as $RULEID.
type customToken int

const (
	tokenText customToken = iota // literal text
	tokenTimestamp
	tokenPosition
	tokenMail
	tokenHostname
	tokenLocation
	tokenRuleID
	tokenLevel
	tokenDescription
	tokenSrcIP
	tokenDstUser
	tokenFullLog
	tokenGroups
)

var customTokens = map[string]customToken{
	"$TIMESTAMP":   tokenTimestamp,
	"$FTELL":       tokenPosition,
	"$RULEALERT":   tokenMail,
	"$HOSTNAME":    tokenHostname,
	"$LOCATION":    tokenLocation,
	"$RULEID":      tokenRuleID,
	"$RULELEVEL":   tokenLevel,
	"$RULECOMMENT": tokenDescription,
	"$SRCIP":       tokenSrcIP,
	"$DSTUSER":     tokenDstUser,
	"$FULLLOG":     tokenFullLog,
	"$RULEGROUP":   tokenGroups,
}

// customPart is a piece of a custom format: a placeholder or literal text.
type customPart struct {
	token customToken
	text  string
}

func parseCustom(format string) (parts []customPart) {
	for format != "" {
		part := customPart{text: format}
		if format[0] == '$' {
			for name, token := range customTokens {
				if strings.HasPrefix(format, name) {
					part = customPart{token: token, text: name}
				}
			}
		}
		if part.token == tokenText {
			if next := strings.IndexByte(format[1:], '$'); next >= 0 {
				part.text = format[:next+1]
			}
		}
		parts = append(parts, part)
		format = format[len(part.text):]
	}
	return parts
}

// maxCustom is the length in bytes to which a custom format truncates names, addresses
// and descriptions.
const maxCustom = 1023

func (r *Renderer) appendCustom(dst []byte, e *event.Event, v *event.Verdict, t *ruleText) (_ []byte, gap int) {
	gap = -1
	for _, part := range r.custom {
		switch part.token {
		case tokenText:
			dst = append(dst, part.text...)
		case tokenTimestamp:
			dst = strconv.AppendInt(dst, e.Received.Unix(), 10)
		case tokenPosition:
			gap = len(dst)
		case tokenMail:
			dst = append(dst, t.mail...)
		case tokenHostname:
			dst = appendBounded(dst, e.Hostname)
		case tokenLocation:
			dst = appendBounded(dst, e.Location)
		case tokenRuleID:
			dst = strconv.AppendInt(dst, int64(v.Rule.ID), 10)
		case tokenLevel:
			dst = strconv.AppendInt(dst, int64(v.Rule.Level), 10)
		case tokenDescription:
			dst = appendBounded(dst, v.Description)
		case tokenSrcIP:
			dst = appendOrNone(dst, e, event.SrcIP)
		case tokenDstUser:
			dst = appendOrNone(dst, e, event.DstUser)
		case tokenFullLog:
			dst = appendOneLine(dst, e.Full)
		case tokenGroups:
			dst = appendBounded(dst, v.Rule.Groups)
		}
	}
	return append(dst, '\n'), gap
}

func appendBounded(dst []byte, s string) []byte { return append(dst, s[:min(len(s), maxCustom)]...) }

func appendOrNone(dst []byte, e *event.Event, field event.Field) []byte {
	value, ok := e.Static.Get(field)
	if !ok {
		value = "None"
	}
	return appendBounded(dst, value)
}

// appendOneLine appends s with each newline and carriage return replaced by the two
// characters \n.
func appendOneLine(dst []byte, s string) []byte {
	if strings.IndexByte(s, '\n') < 0 && strings.IndexByte(s, '\r') < 0 { // several times faster than IndexAny
		return append(dst, s...)
	}
	for s != "" {
		n := strings.IndexAny(s, "\r\n")
		if n < 0 {
			return append(dst, s...)
		}
		dst = append(append(dst, s[:n]...), `\n`...)
		s = s[n+1:]
	}
	return dst
}
