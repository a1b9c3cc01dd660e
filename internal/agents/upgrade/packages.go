package upgrade

import (
	"cmp"
	"context"
	"crypto/sha1" //nolint:gosec // repositories and agents use SHA-1; agents also verify a signature
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/dotted"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/openfile"
)

// Limits on packages and downloads. A package has about 10 MiB.
const (
	maxListBytes    = 1 << 20
	maxPackageBytes = 256 << 20
	listTime        = 20 * time.Second
	downloadTime    = 10 * time.Minute
)

// openPackage opens the job's package, and returns the name that it gets on the agent.
func (u *Upgrader) openPackage(ctx context.Context, j *job) (file *os.File, name string, err error) {
	var local string
	if j.File != "" {
		name = filepath.Base(j.File)
		local, err = u.findCustom(j.File)
	} else {
		var dir string
		if dir, name, err = j.agent.packageName(j.Version, u.packageType(j)); err != nil {
			return nil, "", err
		}
		local, err = u.fetch(ctx, u.repository(j)+"/"+dir, name, j.Version)
	}
	if err != nil {
		return nil, "", err
	}
	file, info, err := openfile.Regular(u.c.Home.OpenFile, local)
	if err == nil && info.Size() > maxPackageBytes {
		file.Close()
		err = fmt.Errorf("%s has more than %d MiB", local, maxPackageBytes>>20)
	}
	if err != nil {
		return nil, "", fmt.Errorf("%w: %w", errNoPackage, err)
	}
	return file, name, nil
}

// packageType returns the job's Linux package type (deb or rpm), or "" if it is unknown.
// The type of the agent's distribution wins over the requested type, unless the request has
// the force flag.
func (u *Upgrader) packageType(j *job) string {
	native := packageTypes[j.agent.Platform]
	if native == "" || j.Force {
		return cmp.Or(j.PackageType, native)
	}
	if j.PackageType != "" && j.PackageType != native {
		u.c.Log.Warn("Ignoring package_type for an agent whose distribution has another one; add force=true to override.", "agent", j.agent.ID, "type", native)
	}
	return native
}

// findCustom returns the path of a custom package relative to the home. After links are
// resolved, the file must be in the home and end in ".wpk", so that no request can send
// keys or other files to an agent.
func (u *Upgrader) findCustom(file string) (string, error) {
	home, err := filepath.Abs(u.c.Home.Name())
	if err != nil {
		return "", err
	}
	if !filepath.IsAbs(file) {
		file = filepath.Join(home, file)
	}
	home, homeErr := filepath.EvalSymlinks(home)
	resolved, err := filepath.EvalSymlinks(file)
	if err = errors.Join(homeErr, err); err != nil {
		return "", fmt.Errorf("%w: %w", errNoPackage, err)
	}
	local, err := filepath.Rel(home, resolved)
	if err != nil || !filepath.IsLocal(local) || filepath.Ext(local) != ".wpk" {
		return "", fmt.Errorf("%w: %s isn't a .wpk file in %s", errNoPackage, resolved, home)
	}
	return local, nil
}

// repository returns the URL of the job's repository, without a slash at its end.
func (u *Upgrader) repository(j *job) string {
	standard := "packages.wazuh.com/wpk"
	if n, _ := dotted.Version(j.Version); n[0] >= 4 {
		standard = fmt.Sprintf("packages.wazuh.com/%d.x/wpk", n[0])
	}
	url := strings.TrimSuffix(cmp.Or(j.Repository, u.c.Settings.Repository, standard), "/")
	switch {
	case strings.HasPrefix(url, "http://"), strings.HasPrefix(url, "https://"):
		return url
	case j.HTTP:
		return "http://" + url
	}
	return "https://" + url
}

// fetch downloads a package from a directory of a repository, unless an earlier job has
// done so, and returns its path in the home.
func (u *Upgrader) fetch(ctx context.Context, dir, name, version string) (string, error) {
	sum, err := u.listedSum(ctx, dir+"/versions", version)
	if err != nil {
		return "", err
	}
	u.downloading.Lock()
	defer u.downloading.Unlock()
	local := path.Join(layout.UpgradesDir, sum+".wpk")
	if _, err := u.c.Home.Stat(local); err == nil {
		return local, nil
	}
	hash := sha1.New() //nolint:gosec // see the import
	err = u.download(ctx, dir+"/"+name, downloadTime, func(body io.Reader) error {
		content := io.TeeReader(io.LimitReader(body, maxPackageBytes), hash)
		_, err := atomicfile.WriteFrom(u.c.Home, local+".part", content, atomicfile.Options{Mode: 0o640})
		return err
	})
	switch {
	case err != nil:
		return "", fmt.Errorf("%w: %w", errNoPackage, err)
	case hex.EncodeToString(hash.Sum(nil)) != sum:
		_ = u.c.Home.Remove(local + ".part") // if this fails, the file is removed with layout.UpgradesDir
		return "", errChecksum
	}
	return local, u.c.Home.Rename(local+".part", local)
}

var listLine = lazyregexp.New(`(?m)^(\S+) ([0-9a-fA-F]{40})\s*$`)

// listedSum returns the SHA-1 sum of a version from a list of lines "VERSION SUM".
func (u *Upgrader) listedSum(ctx context.Context, url, version string) (string, error) {
	var list []byte
	err := u.download(ctx, url, listTime, func(body io.Reader) (err error) {
		list, err = io.ReadAll(io.LimitReader(body, maxListBytes))
		return err
	})
	if err != nil {
		return "", fmt.Errorf("%w: %w", errRepository, err)
	}
	wanted, _ := dotted.Version(version)
	for _, line := range listLine.FindAllStringSubmatch(string(list), -1) {
		if listed, ok := dotted.Version(line[1]); ok && listed == wanted {
			return strings.ToLower(line[2]), nil
		}
	}
	return "", errNoVersion
}

// download gets a URL and passes the body to read.
func (u *Upgrader) download(ctx context.Context, url string, limit time.Duration, read func(body io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return errBadURL // don't return err: it quotes the URL, which may contain a password
	}
	r.Close = true // downloads are too rare to keep a connection
	client := http.Client{Transport: u.c.Downloads}
	response, err := client.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", r.URL.Redacted(), response.Status)
	}
	return read(response.Body)
}

var errBadURL = errors.New("the repository's URL is invalid")
