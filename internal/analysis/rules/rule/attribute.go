package rule

import (
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/analysis/rules/rulexml"
)

// attributes reads the attributes of a rule.
func (f *file) attributes(d *draft, position int, attrs []rulexml.Attr) error {
	d.id, d.level, d.timeframe, d.accuracy = -1, -1, f.options.Timeframe, 1
	for _, a := range attrs {
		if text := d.attribute(f, strings.ToLower(a.Name), a); text != "" {
			return f.Advise("%s", attributeAdvice(a)).Refuse(text, "Invalid attribute for rule.")
		}
	}
	if d.id < 0 || d.level < 0 {
		return f.Advise(ruleForm).Refuse(fmt.Sprintf("No rule id or level specified for rule '%d'.", position))
	}
	d.rank = d.level
	if d.level == 0 {
		d.rank = 99 // level 0 is tried before all other levels
	}
	if d.accuracy != 0 {
		d.rank *= 100
	} else {
		d.shown.NoAR = true // accuracy="0" never triggers an active response, as in Wazuh
	}
	return nil
}

// attribute parses one attribute. It returns an error message, or "" if the attribute
// is valid.
func (d *draft) attribute(f *file, name string, a rulexml.Attr) string {
	number, isNumber := digits(a.Value)
	invalid := func(what, must string) string {
		return fmt.Sprintf("rules_op: Invalid %s: %s. Must be integer%s", what, a.Value, must)
	}
	switch name {
	case "id":
		if !isNumber || len(a.Value) > 6 {
			return invalid("rule id", " (max 6 digits)")
		}
		if a.Value != "" {
			d.id = number
		}
	case "level":
		if !isNumber {
			return ""
		}
		if number < 0 || number > 16 {
			return fmt.Sprintf("rules_op: Invalid level: %d. Must be an integer between 0 and 16.", number)
		}
		d.level = number
	case "frequency":
		if !isNumber {
			return invalid("frequency", "")
		}
		if number < 2 || number > MaxFrequency {
			return fmt.Sprintf("rules_op: Invalid frequency: %d. Must be higher than 1 and lower than 10000.", number)
		}
		d.frequency = number - 2
	case "timeframe":
		return setFromDigits(5, &d.timeframe, a.Value, invalid("timeframe", " (max 5 digits)"))
	case "ignore":
		return setFromDigits(6, &d.ignore, a.Value, invalid("ignore_time", " (max 6 digits)"))
	case "maxsize":
		return setFromDigits(4, &d.maxSize, a.Value, invalid("maxsize", ""))
	case "accuracy":
		return setFromDigits(4, &d.accuracy, a.Value, invalid("accuracy", ""))
	case "noalert":
		if a.Value != "0" && a.Value != "1" {
			f.Advise(`It is ignored; write noalert="1" or noalert="0".`).Warn("Invalid value for attribute 'noalert'")
			return ""
		}
		d.noAlert = a.Value == "1"
	case "overwrite":
		if a.Value != "yes" && a.Value != "no" {
			return fmt.Sprintf("rules_op: Invalid overwrite: %s. Can only by 'yes' or 'no'.", a.Value)
		}
		d.overwrite = a.Value == "yes"
	default:
		return fmt.Sprintf("rules_op: Invalid attribute \"%s\". Only id, level, maxsize, accuracy, noalert, ignore, frequency and timeframe are allowed.", a.Name)
	}
	return ""
}

// digits parses text as a number and reports whether it consists only of digits. A
// number that is too large is truncated to 32 bits, as in Wazuh's C code.
func digits(text string) (int, bool) {
	if strings.Trim(text, "0123456789") != "" {
		return 0, false
	}
	if text == "" {
		return 0, true
	}
	number, _ := strconv.ParseInt(text, 10, 64)
	return int(int32(number)), true
}

// setFromDigits sets *value from the first count digits of text and ignores further
// digits. It returns problem if text contains anything but digits, and otherwise "".
func setFromDigits(count int, value *int, text, problem string) string {
	if _, ok := digits(text); !ok {
		return problem
	}
	if text != "" {
		*value, _ = digits(text[:min(count, len(text))])
	}
	return ""
}
