package config

import (
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"testudo/internal/platform/download/weburl"
)

// field describes one setting: its path in the file, its place in Config and its valid
// values.
type field struct {
	path     string                  // the setting's keys joined by dots, such as "limits.uploads"
	doc      string                  // the one description, in plain text: for testudo.yaml, "config get", forms and the reference
	see      string                  // optional: the page of the manual or the reference to which its row links
	at       func(c *Config) any     // returns a pointer to the value in c
	min, max float64                 // valid range of a numeric value, in seconds, bytes or a plain count
	check    func(text string) error // validates a string
}

// described returns the field with a description.
func (f field) described(doc string) field {
	f.doc = doc
	return f
}

// Durations in seconds, the unit of field.min and field.max.
const (
	hour = 3600
	day  = 24 * hour
	year = 365 * day
)

// set stores n in the field. With numericSeconds, durations are numbers of seconds, as
// in cluster.json; otherwise they need a unit, as in testudo.yaml.
func (f *field) set(c *Config, n *node, numericSeconds bool) error {
	switch at := f.at(c).(type) {
	case *string:
		return f.setText(at, n)
	case *SecretURL:
		if n.kind != kindText || n.text != "" && weburl.Server(n.text) == "" {
			return weburl.ErrInvalid
		}
		at.Secret = Secret(n.text)
	case *[]string:
		return f.setTexts(at, n)
	case *[]netip.Prefix:
		return setNetworks(at, n)
	case *bool:
		// In cluster.json (numericSeconds is then set), accept only JSON booleans, because
		// Wazuh would treat any string as true, even "no".
		value, ok := n.flag()
		if !ok || numericSeconds && n.kind != kindBool {
			return fmt.Errorf("must be true or false, not %s", n.describe())
		}
		*at = value
	case *int:
		return setWhole(f, at, n)
	case *int64:
		return setWhole(f, at, n)
	case *ByteSize:
		return f.setBytes(at, n)
	case *float64:
		value, err := n.number()
		if err != nil {
			return err
		}
		if value < f.min || value > f.max {
			return f.rangeError(n)
		}
		*at = value
	case *time.Duration:
		if numericSeconds {
			return f.setSeconds(at, n)
		}
		return f.setDuration(at, n)
	}
	return nil
}

func (f *field) setText(at *string, n *node) error {
	switch n.kind {
	case kindText, kindNumber:
	default:
		return fmt.Errorf("must be a string, not %s", n.describe())
	}
	text := n.text
	if err := f.check(text); err != nil {
		// Accept a keyword in capitals. Text after a colon, as in label:Customer, keeps its case.
		keyword, _, _ := strings.Cut(text, ":")
		if text = strings.ToLower(keyword) + text[len(keyword):]; f.check(text) != nil {
			return err
		}
	}
	*at = text
	return nil
}

// setTexts stores a list of strings. A single string counts as a list of one.
func (f *field) setTexts(at *[]string, n *node) error {
	items := []*node{n}
	if n.kind == kindList || n.kind == kindNull {
		items = n.list
	}
	var texts []string
	for _, item := range items {
		var text string
		if err := f.setText(&text, item); err != nil {
			return err
		}
		texts = append(texts, text)
	}
	*at = texts
	return nil
}

func setWhole[T int | int64](f *field, at *T, n *node) error {
	if n.kind != kindNumber {
		return fmt.Errorf("must be a whole number, not %s", n.describe())
	}
	value, err := strconv.ParseInt(n.text, 10, 64)
	if err != nil {
		return fmt.Errorf("must be a whole number, not %s", n.describe())
	}
	if float64(value) < f.min || float64(value) > f.max {
		return f.rangeError(n)
	}
	*at = T(value)
	return nil
}

func (f *field) setBytes(at *ByteSize, n *node) error {
	if n.kind != kindNumber && n.kind != kindText {
		return fmt.Errorf("must be a size such as 256MiB, not %s", n.describe())
	}
	size, err := ParseByteSize(n.text)
	if err != nil {
		return err
	}
	if float64(size) < f.min || float64(size) > f.max {
		return f.rangeError(n)
	}
	*at = size
	return nil
}

func (f *field) setSeconds(at *time.Duration, n *node) error {
	value, err := n.number()
	if err != nil {
		return err
	}
	if value < f.min || value > f.max {
		return f.rangeError(n)
	}
	*at = time.Duration(math.Round(value * float64(time.Second)))
	return nil
}

func (f *field) setDuration(at *time.Duration, n *node) error {
	if n.kind == kindNumber && n.text != "0" {
		return fmt.Errorf("%s has no unit; write %ss, %sm or the like", n.describe(), n.text, n.text)
	}
	if count, isAmbiguous := strings.CutSuffix(n.text, "M"); isAmbiguous && decimal.MatchString(count) {
		return fmt.Errorf("%s could mean months; write %sm for minutes", n.describe(), count)
	}
	value, err := time.ParseDuration(strings.ToLower(n.text))
	if err != nil || n.kind != kindText && n.kind != kindNumber {
		return fmt.Errorf("must be a duration such as 30s or 1m30s, not %s", n.describe())
	}
	if value.Seconds() < f.min || value.Seconds() > f.max {
		return f.rangeError(n)
	}
	*at = value
	return nil
}

// rangeError returns an error that gives the valid range in the setting's unit.
func (f *field) rangeError(n *node) error {
	low, high := strconv.FormatFloat(f.min, 'f', -1, 64), strconv.FormatFloat(f.max, 'f', -1, 64)
	switch f.at(Default("")).(type) {
	case *ByteSize:
		low, high = ByteSize(f.min).String(), ByteSize(f.max).String()
	case *time.Duration:
		if n.kind == kindNumber {
			low, high = low+" s", high+" s"
			break
		}
		low = time.Duration(f.min * float64(time.Second)).String()
		high = time.Duration(f.max * float64(time.Second)).String()
	}
	return fmt.Errorf("%s is not between %s and %s", n.describe(), low, high)
}

// number returns the node's numeric value, or an error if it isn't a finite number.
func (n *node) number() (float64, error) {
	if n.kind == kindNumber {
		value, err := strconv.ParseFloat(n.text, 64)
		if err == nil && !math.IsInf(value, 0) && !math.IsNaN(value) {
			return value, nil
		}
	}
	return 0, fmt.Errorf("must be a number, not %s", n.describe())
}

// describe describes the value for an error message: the value itself if it is short,
// and otherwise its type.
func (n *node) describe() string {
	switch n.kind {
	case kindNumber, kindBool:
		if len(n.text) <= 32 {
			return n.text
		}
	case kindText:
		if strings.Contains(n.text, "://") {
			return "a URL" // it may hold a secret
		}
		return fmt.Sprintf("%.64q", n.text)
	}
	return n.kind.String()
}

// show formats a setting's value for Explain and for testudo.yaml.
func show(at any) string {
	switch v := at.(type) {
	case *string:
		return strconv.Quote(*v)
	case *SecretURL:
		return strconv.Quote(weburl.Server(v.Reveal()))
	case *[]string:
		return "[" + quoteAll(*v) + "]"
	case *[]netip.Prefix:
		return showNetworks(*v)
	case *bool:
		return strconv.FormatBool(*v)
	case *int:
		return strconv.Itoa(*v)
	case *int64:
		return strconv.FormatInt(*v, 10)
	case *ByteSize:
		return v.String()
	case *float64:
		return strconv.FormatFloat(*v, 'f', -1, 64)
	case *time.Duration:
		return shortDuration(*v)
	}
	return ""
}

// shortDuration is like Duration.String without zero units: 10m, not 10m0s.
func shortDuration(d time.Duration) string {
	switch {
	case d != 0 && d%time.Hour == 0:
		return strconv.FormatInt(int64(d/time.Hour), 10) + "h"
	case d != 0 && d%time.Minute == 0:
		return strconv.FormatInt(int64(d/time.Minute), 10) + "m"
	}
	return d.String()
}
