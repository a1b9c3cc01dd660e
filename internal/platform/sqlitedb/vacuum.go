package sqlitedb

import (
	"context"
	"strconv"
	"time"
)

// Fragmentation returns two percentages. fragmentation is the share of B-tree pages
// that don't directly follow their predecessor in the file, and free is the share of
// unused pages. It reads the whole file.
func Fragmentation(c *Conn) (fragmentation, free int, err error) {
	pairs, together, last := 0, 0, int64(-1)
	err = Select(c, "SELECT pageno FROM dbstat ORDER BY path", func(st *Stmt) error {
		page := st.ColumnInt64(0)
		if last >= 0 {
			pairs++
			if page == last+1 {
				together++
			}
		}
		last = page
		return nil
	})
	if err != nil {
		return 0, 0, err
	}
	if pairs > 0 {
		fragmentation = 100 - 100*together/pairs
	}
	err = Select(c, "SELECT 100 * freelist_count / page_count FROM pragma_freelist_count, pragma_page_count",
		func(st *Stmt) error { free = st.ColumnInt(0); return nil })
	return fragmentation, free, err
}

// Vacuum compacts the database and returns the remaining fragmentation in percent. It
// records that figure and the time in the table metadata (key, value), which must
// exist. Writes wait until it has finished.
func (db *DB) Vacuum(ctx context.Context) (fragmentation int, err error) {
	if err := db.WriteWithoutTx(ctx, func(c *Conn) error { return Exec(c, "VACUUM") }); err != nil {
		return 0, err
	}
	err = db.Write(ctx, func(c *Conn) (err error) {
		if fragmentation, _, err = Fragmentation(c); err != nil {
			return err
		}
		const put = "INSERT INTO metadata (key, value) VALUES (?1, ?2) ON CONFLICT (key) DO UPDATE SET value = excluded.value"
		if err := Exec(c, put, "last_vacuum_time", strconv.FormatInt(time.Now().Unix(), 10)); err != nil {
			return err
		}
		return Exec(c, put, "last_vacuum_value", strconv.Itoa(fragmentation))
	})
	return fragmentation, err
}
