package config

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/platform/objectstore/storeconfig"
)

// Bucket is the "bucket" section of testudo.yaml: the store to which nodes upload their alerts.
type Bucket struct {
	Store    storeconfig.Config // its paths are resolved
	Archives bool
	Interval time.Duration // the longest wait of an alert for its upload
}

// IsUsed reports whether the settings name a bucket.
func (b Bucket) IsUsed() bool { return b.Store.URL != "" }

// DailyBackup is the "backup" section of testudo.yaml: the master's daily backup.
type DailyBackup struct {
	Store  storeconfig.Config // its paths are resolved
	Time   string             // the local time of day, such as "02:30"
	Alerts bool
}

// IsUsed reports whether the settings ask for a daily backup.
func (b DailyBackup) IsUsed() bool { return b.Store.URL != "" }

const timeOfDay = "15:04"

// LastDue returns the latest time of a daily backup that isn't after now.
func (b DailyBackup) LastDue(now time.Time) time.Time {
	clock, _ := time.Parse(timeOfDay, b.Time) // Load has checked it
	on := func(day int) time.Time {
		return time.Date(now.Year(), now.Month(), day, clock.Hour(), clock.Minute(), 0, 0, now.Location())
	}
	if today := on(now.Day()); !today.After(now) {
		return today
	}
	return on(now.Day() - 1)
}

// Holds reports whether a store lies inside the bucket of alerts, where every key that searches
// alerts can read it.
func (b Bucket) Holds(store storeconfig.Config) bool {
	outer, outerErr := storeconfig.Parse(b.Store.URL)
	inner, innerErr := storeconfig.Parse(store.URL)
	if outerErr != nil || innerErr != nil || !outer.Contains(inner) {
		return false
	}
	return outer.IsDirectory() || serverOf(b.Store) == serverOf(store)
}

// serverOf returns the host of a store's endpoint. It returns "" for AWS, where a bucket is the same
// at every endpoint.
func serverOf(store storeconfig.Config) string {
	address := cmp.Or(store.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))
	endpoint, err := storeconfig.ParseEndpoint(address)
	if err != nil {
		return ""
	}
	if strings.HasSuffix(endpoint.Host, ".amazonaws.com") || strings.HasSuffix(endpoint.Host, ".amazonaws.com.cn") {
		return ""
	}
	return endpoint.Host
}

func defaultBucket() Bucket {
	store := storeconfig.Config{EnvPrefix: "TESTUDO_BUCKET_", Addressing: storeconfig.AutoAddressing}
	return Bucket{Store: store, Interval: 50 * time.Second}
}

func defaultDailyBackup() DailyBackup {
	store := storeconfig.Config{EnvPrefix: "TESTUDO_BACKUP_", Addressing: storeconfig.AutoAddressing, Private: true}
	return DailyBackup{Store: store, Time: "03:30"}
}

func bucketFields() []field {
	store := func(c *Config) *storeconfig.Config { return &c.Bucket.Store }
	return append(storeFields("bucket", "Where each node uploads its alerts", store),
		field{path: "bucket.archives", at: func(c *Config) any { return &c.Bucket.Archives },
			doc: "Upload archives.json too, which <logall_json> turns on."},
		field{path: "bucket.interval", min: 0.1, max: 600, at: func(c *Config) any { return &c.Bucket.Interval },
			doc: "The longest wait of an alert for its upload."})
}

func backupFields() []field {
	store := func(c *Config) *storeconfig.Config { return &c.DailyBackup.Store }
	return append(storeFields("backup", "Where the master stores a daily backup", store),
		field{path: "backup.time", check: checkTimeOfDay, at: func(c *Config) any { return &c.DailyBackup.Time },
			doc: "The master's local time for the backup. A missed backup is made up for."},
		field{path: "backup.alerts", at: func(c *Config) any { return &c.DailyBackup.Alerts },
			doc: "Include the master's alerts, archives and logs."})
}

// storeFields returns the settings that every section with a store has.
func storeFields(section, purpose string, store func(*Config) *storeconfig.Config) []field {
	return []field{
		{path: section + ".url", check: emptyOr(storeconfig.Parse), at: func(c *Config) any { return &store(c).URL },
			doc: purpose + ": s3://BUCKET/PREFIX or file:///DIRECTORY."},
		{path: section + ".endpoint", check: emptyOr(storeconfig.ParseEndpoint), at: func(c *Config) any { return &store(c).Endpoint },
			doc: "The S3 server, such as https://s3.example.org. The default is $AWS_ENDPOINT_URL_S3, $AWS_ENDPOINT_URL, or else AWS."},
		{path: section + ".region", check: storeconfig.CheckRegion, at: func(c *Config) any { return &store(c).Region },
			doc: "The bucket's region. It is needed only if neither $AWS_REGION nor the server tells it."},
		{path: section + ".addressing", at: func(c *Config) any { return &store(c).Addressing },
			check: oneOf(storeconfig.AutoAddressing, storeconfig.PathAddressing, storeconfig.VirtualAddressing),
			doc: "Where requests name the bucket: path puts it into the URL's path, and virtual into the host name. " +
				"With auto, the node chooses by the server.",
			see: "docs/reference/stores.md#requests"},
		{path: section + ".credentials_file", check: anyText, at: func(c *Config) any { return &store(c).CredentialsFile },
			doc: "A file with the lines AWS_ACCESS_KEY_ID=ID and AWS_SECRET_ACCESS_KEY=SECRET. " +
				"Each node needs its own copy, unless the file is in etc/secrets. Without it, the keys come from the environment.",
			see: "docs/reference/stores.md#keys"},
		{path: section + ".ca_file", check: anyText, at: func(c *Config) any { return &store(c).CAFile },
			doc: "A PEM file with the certificate authority of the server; \"\" uses the system's authorities."},
		{path: section + ".cloud_role", at: func(c *Config) any { return &store(c).CloudRole },
			doc: "Use the AWS role of the machine or pod instead of keys."},
	}
}

// emptyOr returns a check that accepts an empty text, and all that parse accepts.
func emptyOr[T any](parse func(string) (T, error)) func(string) error {
	return func(text string) error {
		if text == "" {
			return nil
		}
		_, err := parse(text)
		return err
	}
}

func checkTimeOfDay(text string) error {
	if _, err := time.Parse(timeOfDay, text); err != nil {
		return fmt.Errorf("%.64q is not a time of day such as 03:30", text)
	}
	return nil
}

// finishStores resolves the paths of both sections, and checks them for conflicts.
func (c *Config) finishStores() []Problem {
	problems := c.finishStore("bucket", &c.Bucket.Store)
	problems = append(problems, c.finishStore("backup", &c.DailyBackup.Store)...)

	r, line := c.place(0, "bucket.url")
	if c.Bucket.IsUsed() && c.Runs(AnalysisService) {
		if !c.Analysis.JSONAlerts {
			r.warnf(line, "bucket.url", "%s", needsJSON)
		}
		if c.Bucket.Archives && !c.Analysis.JSONArchives {
			r.warnf(line, "bucket.archives", "needs archives.json; set <logall_json> to yes")
		}
	}
	problems = append(problems, r.problems...)

	r, line = c.place(0, "backup.url")
	if c.Bucket.Holds(c.DailyBackup.Store) {
		r.errorf(line, "backup.url",
			"lies inside bucket.url, so whoever may read alerts would get the cluster's secrets; use another bucket or prefix")
	}
	keys := c.DailyBackup.Store.CredentialsFile
	if c.DailyBackup.IsUsed() && keys != "" && keys == c.Bucket.Store.CredentialsFile {
		r.warnf(line, "backup.credentials_file",
			"is also that of the alerts' bucket, so a worker with these keys can read the cluster's secrets; give backups their own keys")
	}
	return append(problems, r.problems...)
}

func (c *Config) finishStore(section string, s *storeconfig.Config) (problems []Problem) {
	s.CredentialsFile = c.Abs(s.CredentialsFile)
	s.CAFile = c.Abs(s.CAFile)
	warnIf := func(holds bool, name, text string) {
		if holds {
			r, line := c.place(0, section+"."+name)
			r.warnf(line, section+"."+name, "%s", text)
			problems = append(problems, r.problems...)
		}
	}
	at, err := storeconfig.Parse(s.URL)
	if err != nil {
		// The commands backup and restore use their section's server without a URL.
		warnIf(section == "bucket" && s.Endpoint != "", "endpoint", "has no effect without bucket.url")
		return problems
	}
	home, _ := filepath.Abs(c.Home) // without a working directory, nothing is inside
	isInHome := at.IsDirectory() && storeconfig.Location{Path: home}.Contains(at)
	warnIf(isInHome, "url", "lies inside the home, and would be lost with it; name a directory on a share")
	warnIf(at.IsDirectory() && s.Endpoint != "", "endpoint", "has no effect on a file:// URL")
	warnIf(!at.IsDirectory() && isPlainRemote(s.Endpoint), "endpoint", "the data is sent unencrypted; use https")
	warnIf(s.CloudRole && s.CredentialsFile != "", "credentials_file", "has no effect, because cloud_role is true")
	return problems
}
