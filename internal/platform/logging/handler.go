package logging

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// tagValue and taskValue are the types of the two attributes that are printed in square
// brackets. Having their own types keeps an ordinary attribute named "tag" or "task"
// from being mistaken for them.
type (
	tagValue  string
	taskValue string
)

// Tag returns the attribute that names the source of a record, such as "Master",
// "Worker w1" or "Local Server". The default is "Cluster".
func Tag(v string) slog.Attr { return slog.Any("tag", tagValue(v)) }

// TagVar is a [Tag] that can change, for all loggers that have it. The zero value is the
// default tag. It is safe for concurrent use.
type TagVar struct{ tag atomic.Pointer[string] }

// Set changes the tag.
func (v *TagVar) Set(tag string) { v.tag.Store(&tag) }

// String returns the current tag, or "" for the default.
func (v *TagVar) String() string {
	if tag := v.tag.Load(); tag != nil {
		return *tag
	}
	return ""
}

// Attr returns an attribute that tags each record with v's value at the time of logging.
func (v *TagVar) Attr() slog.Attr { return slog.Any("tag", v) }

// Task returns the attribute that names the current activity, such as "Integrity
// check". The default is "Main".
func Task(v string) slog.Attr { return slog.Any("task", taskValue(v)) }

// handler is the slog.Handler that formats records as text or JSON lines.
type handler struct {
	out interface {
		writeLine(line []byte) error
	}
	level slog.Leveler //nolint:misspell // the name is slog's
	json  bool
	count func(level string)

	tag, task string
	tagVar    *TagVar // if not nil, replaces tag
	group     string  // key prefix: the names of the open groups, each followed by a dot
	fixed     []byte  // attributes added by WithAttrs, already formatted
}

var buffers = sync.Pool{New: func() any { return new(make([]byte, 0, 512)) }}

// Enabled implements slog.Handler.
func (h *handler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= h.level.Level()
}

// WithGroup implements slog.Handler. Keys in a group are prefixed with its name and a
// dot.
func (h *handler) WithGroup(name string) slog.Handler {
	if name == "" {
		return h
	}
	inner := *h
	inner.group += name + "."
	return &inner
}

// WithAttrs implements slog.Handler.
func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	inner := *h
	inner.fixed = slices.Clone(h.fixed)
	for _, a := range attrs {
		inner.fixed = inner.appendAttr(inner.fixed, h.group, a)
	}
	return &inner
}

// Handle implements slog.Handler.
func (h *handler) Handle(_ context.Context, r slog.Record) error {
	one := *h // a copy, because the record may override the tag and task
	pooled := buffers.Get().(*[]byte)
	attrs := buffers.Get().(*[]byte)
	defer func() {
		release(pooled)
		release(attrs)
	}()
	*attrs = append((*attrs)[:0], h.fixed...)
	r.Attrs(func(a slog.Attr) bool {
		*attrs = one.appendAttr(*attrs, h.group, a)
		return true
	})
	level := LevelName(r.Level)
	if h.json {
		*pooled = one.appendObject((*pooled)[:0], r, level, *attrs)
	} else {
		*pooled = one.appendText((*pooled)[:0], r, level, *attrs)
	}
	if h.count != nil {
		h.count(level)
	}
	return h.out.writeLine(*pooled)
}

// release returns a buffer to the pool unless a huge record has enlarged it.
func release(b *[]byte) {
	if cap(*b) <= 64<<10 {
		buffers.Put(b)
	}
}

// appendAttr appends one attribute to dst. An attribute made by [Tag] or [Task] is not
// appended, but stored in h.
func (h *handler) appendAttr(dst []byte, group string, a slog.Attr) []byte {
	if a.Value.Kind() == slog.KindAny {
		switch v := a.Value.Any().(type) {
		case tagValue:
			h.tag, h.tagVar = string(v), nil
			return dst
		case *TagVar:
			h.tagVar = v
			return dst
		case taskValue:
			h.task = string(v)
			return dst
		}
	}
	value := a.Value.Resolve()
	switch {
	case value.Kind() == slog.KindGroup:
		if a.Key != "" {
			group += a.Key + "."
		}
		for _, inner := range value.Group() {
			dst = h.appendAttr(dst, group, inner)
		}
		return dst
	case a.Key == "" && value.Equal(slog.Value{}):
		return dst
	case h.json:
		return appendMember(dst, group, a.Key, value)
	}
	return appendPair(dst, group, a.Key, value)
}

// appendText appends a record in the line format of Wazuh's cluster.log.
func (h *handler) appendText(dst []byte, r slog.Record, level string, attrs []byte) []byte {
	when := r.Time
	if when.IsZero() {
		when = time.Now()
	}
	dst = when.Local().AppendFormat(dst, "2006/01/02 15:04:05 ")
	dst = append(dst, level...)
	dst = append(dst, ": ["...)
	dst = appendName(dst, h.tagName())
	dst = append(dst, "] ["...)
	dst = appendName(dst, h.taskName())
	dst = append(dst, "] "...)
	dst = appendMessage(dst, r.Message)
	dst = append(dst, attrs...)
	return append(dst, '\n')
}

func (h *handler) tagName() string {
	tag := h.tag
	if h.tagVar != nil {
		tag = h.tagVar.String()
	}
	return cmp.Or(tag, "Cluster")
}

func (h *handler) taskName() string {
	if h.task == "" {
		return "Main"
	}
	return h.task
}

// LevelName returns the name of a level in the log: DEBUG2, DEBUG, INFO, WARNING or
// ERROR.
func LevelName(level slog.Level) string {
	switch {
	case level < slog.LevelDebug:
		return "DEBUG2"
	case level < slog.LevelInfo:
		return "DEBUG"
	case level < slog.LevelWarn:
		return "INFO"
	case level < slog.LevelError:
		return "WARNING"
	}
	return "ERROR"
}
