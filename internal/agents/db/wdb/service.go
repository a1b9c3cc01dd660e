package wdb

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sqlitedb"
)

func (s *Server) sql(ctx context.Context, args string) reply {
	release, err := s.queries.acquire(ctx)
	if err != nil {
		return s.errorReply(err)
	}
	defer release()
	p, err := s.store.SQL(ctx, args, s.o.SQLWrites)
	p.More = false // a truncated result still has the status "ok" (docs/internals/agentdb.md#pages)
	return s.rows(p, err)
}

func (s *Server) vacuum(ctx context.Context, _ string) reply {
	fragmentation, err := s.store.Vacuum(ctx)
	if err != nil {
		return s.okOrFail(err, "Cannot vacuum database")
	}
	return vacuumReply(fragmentation)
}

func vacuumReply(fragmentation int) reply {
	return okText(`{"fragmentation_after_vacuum":` + strconv.Itoa(fragmentation) + `}`)
}

func (s *Server) fragmentation(ctx context.Context, _ string) reply {
	fragmentation, free, err := s.store.Fragmentation(ctx)
	if err != nil {
		return s.okOrFail(err, "Cannot get database fragmentation")
	}
	return fragmentationReply(fragmentation, free)
}

func fragmentationReply(fragmentation, free int) reply {
	return okText(fmt.Sprintf(`{"fragmentation":%d,"free_pages_percentage":%d}`, fragmentation, free))
}

// sleep waits for the given number of milliseconds, at most until the request times
// out. Wazuh has this verb for testing.
func sleep(ctx context.Context, args string) reply {
	ms, _ := number(args)
	ctx, cancel := context.WithTimeout(ctx, time.Duration(min(max(ms, 0), time.Hour.Milliseconds()))*time.Millisecond)
	defer cancel()
	<-ctx.Done()
	return okText("")
}

// backup answers "backup create", "backup get" and "backup restore"
// (docs/reference/databases.md#backups).
func (s *Server) backup(ctx context.Context, args string) reply {
	action, rest, _ := cut(args)
	switch action {
	case "":
		return fail("Missing backup action")
	case "create":
		path, err := s.store.Backup(ctx)
		if err != nil {
			return s.okOrFail(err, "Creating Global DB snapshot on demand failed")
		}
		return append(append(jsontext.AppendRaw(reply("ok ["), path), ']'), ""...)
	case "get":
		return s.backups()
	case "restore":
		return s.restore(ctx, rest)
	}
	return fail("Invalid backup action: " + action)
}

func (s *Server) backups() reply {
	names, err := s.store.Backups()
	if err != nil {
		return s.okOrFail(err, "Cannot execute backup get command, unable to open 'backup/db' folder")
	}
	r := reply("ok [")
	for i, name := range names {
		if i > 0 {
			r = append(r, ',')
		}
		r = jsontext.AppendRaw(r, name)
	}
	return append(r, ']')
}

func (s *Server) restore(ctx context.Context, args string) reply {
	var name string
	var saveFirst bool
	if args != "" {
		v, err := decode(args)
		if err != nil {
			return badJSON(args)
		}
		name = v.Get("snapshot").Text()
		saveFirst = v.Get("save_pre_restore_state").IsTrue()
	}
	err := s.store.Restore(ctx, name, saveFirst)
	if errors.Is(err, agentdb.ErrNoBackup) && name == "" {
		return fail("Unable to found a snapshot to restore")
	}
	if errors.Is(err, agentdb.ErrNewSchema) || errors.Is(err, agentdb.ErrNotAgents) || sqlitedb.IsBroken(err) {
		return fail("Cannot " + err.Error())
	}
	return s.okOrFail(err, "Failed during backup decompression")
}
