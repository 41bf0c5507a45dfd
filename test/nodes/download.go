package main

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"crypto/sha512"
	_ "embed"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/etcdroll/etcdroll/test/nodes/binaries"
)

// release is a download with some of the programs.
type release struct {
	Arch     string            `json:"arch"`
	URL      string            `json:"url"`
	Sum      string            `json:"sum"`      // sha256:HEX or sha512:HEX
	Programs map[string]string `json:"programs"` // path of each program in the archive; empty if the download is the program itself
}

//go:embed releases.json
var releasesJSON []byte

// releases returns the official downloads. releases.json has two versions of Kubernetes; only
// the one that runs is returned.
func releases() (list []release, err error) {
	err = json.Unmarshal(releasesJSON, &list)
	return slices.DeleteFunc(list, func(r release) bool {
		return strings.Contains(r.URL, "/kubernetes-server-") && !strings.Contains(r.URL, "/"+binaries.KubernetesVersion+"/")
	}), err
}

// errWrongChecksum means that the download was changed, or that releases.json is wrong. A
// person must find out which, so the programs are not built from source instead.
var errWrongChecksum = errors.New("wrong checksum")

// dir is the directory in the cache for the programs of the release. Another checksum means another
// directory.
func (r release) dir(cache string) string {
	_, sum, _ := strings.Cut(r.Sum, ":")
	return filepath.Join(cache, "release-"+sum[:12])
}

// download downloads the releases for this machine's architecture that are not in the
// cache. It stops at the first one that fails twice.
func download(ctx context.Context, list []release, cache string, progress io.Writer) error {
	for _, r := range list {
		if r.Arch != runtime.GOARCH || exists(r.dir(cache)) {
			continue
		}
		err := r.fetch(ctx, r.dir(cache), progress)
		if err != nil && !errors.Is(err, errWrongChecksum) {
			err = r.fetch(ctx, r.dir(cache), progress) // the network may have been interrupted
		}
		if err != nil {
			return fmt.Errorf("%s: %w", r.URL, err)
		}
	}
	return nil
}

// programsInCache returns the path of each downloaded program.
func programsInCache(list []release, cache string) map[string]string {
	paths := map[string]string{}
	for _, r := range list {
		if r.Arch != runtime.GOARCH || !exists(r.dir(cache)) {
			continue
		}
		for program := range r.Programs {
			paths[program] = filepath.Join(r.dir(cache), program)
		}
	}
	return paths
}

// fetch downloads the file, checks it, and only then unpacks its programs. dir appears only after all of
// them are complete.
func (r release) fetch(ctx context.Context, dir string, progress io.Writer) error {
	file, err := os.CreateTemp(filepath.Dir(dir), "download-*")
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	if err := os.Remove(file.Name()); err != nil { // the open file stays usable, and disappears even if this program is killed
		return err
	}
	sum, err := r.downloadTo(ctx, file, progress)
	if err != nil {
		return err
	}
	if sum != r.Sum {
		return fmt.Errorf("%w: got %s, want %s", errWrongChecksum, sum, r.Sum)
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	unpacked, err := os.MkdirTemp(filepath.Dir(dir), "unpack-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(unpacked) }()
	if err := r.unpack(file, unpacked); err != nil {
		return err
	}
	return moveIntoCache(unpacked, dir)
}

// moveIntoCache gives a complete directory its name. Another process may have been faster.
func moveIntoCache(unpacked, dir string) error {
	if err := os.Rename(unpacked, dir); err != nil && !exists(dir) {
		return err
	}
	return nil
}

// patience is how long a download may get no byte. Many firewalls drop packets without an answer.
var patience = 15 * time.Second

// downloadTo downloads the file and returns its checksum.
func (r release) downloadTo(ctx context.Context, to io.Writer, progress io.Writer) (string, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(patience, func() { cancel(fmt.Errorf("no data for %s", patience)) })
	defer stalled.Stop()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, r.URL, nil)
	if err != nil {
		return "", err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()
	if answer.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the server answers %s", answer.Status)
	}
	kind, _, _ := strings.Cut(r.Sum, ":")
	var sum hash.Hash
	switch kind {
	case "sha256":
		sum = sha256.New()
	case "sha512":
		sum = sha512.New()
	default:
		return "", fmt.Errorf("sum %q is neither sha256 nor sha512", r.Sum)
	}
	now := time.Now()
	meter := &meter{to: progress, name: path.Base(r.URL), total: answer.ContentLength, began: now, last: now, stalled: stalled}
	_, err = io.Copy(io.MultiWriter(to, sum, meter), answer.Body)
	meter.end()
	return kind + ":" + hex.EncodeToString(sum.Sum(nil)), err
}

// unpack writes the programs of the download into dir. The download is an archive, or a single program.
func (r release) unpack(file *os.File, dir string) error {
	if len(r.Programs) == 1 {
		for program, inside := range r.Programs {
			if inside == "" {
				return save(filepath.Join(dir, program), file)
			}
		}
	}
	plain, err := r.openTar(file)
	if err != nil {
		return err
	}
	defer func() { _ = plain.Close() }()
	found := 0
	for archive := tar.NewReader(plain); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		for program, inside := range r.Programs {
			if path.Clean(header.Name) == inside {
				found++
				if err := save(filepath.Join(dir, program), archive); err != nil {
					return err
				}
			}
		}
	}
	if found < len(r.Programs) {
		return fmt.Errorf("the archive has %d of %d programs: correct their paths in releases.json or packages.json", found, len(r.Programs))
	}
	return nil
}

// openTar returns the tar archive in the download. A package of conda is a zip file, which has it as pkg-*.tar.zst.
func (r release) openTar(file *os.File) (io.ReadCloser, error) {
	if path.Ext(r.URL) != ".conda" {
		return gzip.NewReader(file)
	}
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	outer, err := zip.NewReader(file, info.Size())
	if err != nil {
		return nil, err
	}
	packed, err := outer.Open("pkg-" + strings.TrimSuffix(path.Base(r.URL), ".conda") + ".tar.zst")
	if err != nil {
		return nil, err
	}
	plain, err := zstd.NewReader(packed)
	if err != nil {
		return nil, err
	}
	return plain.IOReadCloser(), nil
}

func save(file string, from io.Reader) error {
	f, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	if _, err := io.Copy(f, from); err != nil {
		_ = f.Close()
		return err
	}
	return f.Close()
}

// meterInterval is long, because each report has a line of its own, so that it also reads well in a file.
const meterInterval = 15 * time.Second

// meter prints the progress of a download and the remaining time. It is an io.Writer that counts the bytes
// of the download.
type meter struct {
	to          io.Writer
	name        string
	done, total int64
	began, last time.Time
	stalled     *time.Timer // starts again with each byte
}

func (m *meter) Write(p []byte) (int, error) {
	m.stalled.Reset(patience)
	m.done += int64(len(p))
	if now := time.Now(); now.Sub(m.last) > meterInterval && m.total > 0 {
		m.last = now
		left := time.Duration(float64(now.Sub(m.began)) * float64(m.total-m.done) / float64(m.done))
		_, _ = fmt.Fprintf(m.to, "%s: %d of %d MB, %s left\n", m.name, m.done>>20, m.total>>20, left.Round(time.Second))
	}
	return len(p), nil
}

func (m *meter) end() { _, _ = fmt.Fprintf(m.to, "%s: %d MB\n", m.name, m.done>>20) }

// writeChecksums downloads every release and writes its checksum into releases.json. Before
// you commit the file, compare the checksums with the published ones.
func writeChecksums(ctx context.Context, file string, progress io.Writer) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var list []release
	if err := json.Unmarshal(text, &list); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	for i := range list {
		if list[i].Sum, err = list[i].downloadTo(ctx, io.Discard, progress); err != nil {
			return fmt.Errorf("%s: %w", list[i].URL, err)
		}
	}
	if text, err = json.MarshalIndent(list, "", "  "); err != nil {
		return err
	}
	return os.WriteFile(file, append(text, '\n'), 0o644)
}
