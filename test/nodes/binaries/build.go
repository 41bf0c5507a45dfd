// Package binaries builds the programs that run in a cluster of test/nodes, and the programs that its tests
// need. The modules below this folder have their versions. The programs stay in a cache outside of the
// checkout.
package binaries

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Builder builds programs that are not in the cache.
type Builder struct {
	Catalog  []Binary
	Source   string    // the folder with the modules
	Cache    string    // see CacheDir
	Progress io.Writer // gets a line when a build begins or ends
}

// NewBuilder returns a Builder for the programs of this package.
func NewBuilder(progress io.Writer) (*Builder, error) {
	if age := os.Getenv("KUBERNETES"); !slices.Contains([]string{"", "newest", "oldest"}, age) {
		return nil, fmt.Errorf("KUBERNETES=%s: set it to newest or oldest", age)
	}
	source, err := sourceDir()
	if err != nil {
		return nil, err
	}
	cache, err := CacheDir()
	return &Builder{Catalog: catalog, Source: source, Cache: cache, Progress: progress}, err
}

// CacheDir is the folder of the built programs: bin in $ETCDROLL_CACHE, or in etcdroll in the user's cache.
func CacheDir() (string, error) {
	if dir := os.Getenv("ETCDROLL_CACHE"); dir != "" {
		return filepath.Abs(filepath.Join(dir, "bin"))
	}
	base, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache (set ETCDROLL_CACHE): %w", err)
	}
	return filepath.Join(base, "etcdroll", "bin"), nil
}

// sourceDir finds this package in the checkout in which the program runs.
func sourceDir() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != "/"; dir = filepath.Dir(dir) {
		if source := filepath.Join(dir, "test/nodes/binaries"); exists(filepath.Join(source, "kubernetes", "go.mod")) {
			return source, nil
		}
	}
	return "", errors.New("run this in a checkout of etcdroll")
}

// Path says where the program is in the cache, or will be after Build.
func (b *Builder) Path(name string) (string, error) {
	bin, err := b.find(name)
	if err != nil {
		return "", err
	}
	key, err := b.key(bin)
	if err != nil {
		return "", fmt.Errorf("find %s in the cache: %w", name, err)
	}
	return filepath.Join(b.Cache, name+"-"+key), nil
}

func (b *Builder) find(name string) (Binary, error) {
	i := slices.IndexFunc(b.Catalog, func(b Binary) bool { return b.Name == name })
	if i < 0 {
		return Binary{}, fmt.Errorf("there is no program %q", name)
	}
	return b.Catalog[i], nil
}

// Build returns the path of the named program and builds it first if it is not
// there. Concurrent callers, also in other processes, build it once.
func (b *Builder) Build(ctx context.Context, name string) (string, error) {
	path, err := b.Path(name)
	if err != nil || exists(path) {
		return path, err
	}
	bin, err := b.find(name)
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(b.Cache, 0o755); err != nil {
		return "", fmt.Errorf("creating the binary cache: %w", err)
	}
	unlock, err := lock(path + ".lock")
	if err != nil {
		return "", fmt.Errorf("locking the binary cache: %w", err)
	}
	defer unlock()
	if exists(path) { // another caller built it while this one waited
		return path, nil
	}
	return path, b.compile(ctx, bin, path)
}

// Print builds programs and prints their paths.
func (b *Builder) Print(ctx context.Context, names []string) error {
	for _, name := range names {
		path, err := b.Build(ctx, name)
		if err != nil {
			return err
		}
		fmt.Println(path)
	}
	return nil
}

func (b *Builder) compile(ctx context.Context, bin Binary, path string) error {
	began := time.Now()
	_, _ = fmt.Fprintf(b.Progress, "building %s ...\n", bin.Name)
	temporary := fmt.Sprintf("%s.%d.tmp", path, os.Getpid())
	defer func() { _ = os.Remove(temporary) }()
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-ldflags", bin.LDFlags, "-o", temporary, bin.Package)
	cmd.Dir = filepath.Join(b.Source, bin.Module)
	// The compiler is faster with fewer garbage collections. The limit is for the largest packages of Kubernetes.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOGC=300", "GOMEMLIMIT=3GiB")
	// On cancellation the compilers must end too, not only the go command.
	cmd.SysProcAttr = &unix.SysProcAttr{Setpgid: true, Pdeathsig: unix.SIGKILL}
	cmd.Cancel = func() error { return unix.Kill(-cmd.Process.Pid, unix.SIGKILL) }
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("building %s: %w\n%s", bin.Name, err, tail(output.String(), 20))
	}
	if err := os.Rename(temporary, path); err != nil {
		return fmt.Errorf("placing %s in the cache: %w", bin.Name, err)
	}
	_, _ = fmt.Fprintf(b.Progress, "built %s in %s\n", bin.Name, time.Since(began).Round(100*time.Millisecond))
	return nil
}

// key names the build: it changes with every input that changes the program.
func (b *Builder) key(bin Binary) (string, error) {
	dir := filepath.Join(b.Source, bin.Module)
	h := sha256.New()
	own, err := filepath.Glob(filepath.Join(dir, "*", "*.go")) // sorted
	if err != nil {
		return "", err
	}
	for i := range own {
		own[i] = strings.TrimPrefix(own[i], dir+string(filepath.Separator))
	}
	for _, file := range append([]string{"go.mod", "go.sum"}, own...) {
		content, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			return "", err
		}
		_, _ = fmt.Fprintf(h, "%s %d\n%s", file, len(content), content)
	}
	toolchain := exec.Command("go", "env", "GOVERSION", "GOOS", "GOARCH")
	toolchain.Dir = dir
	version, err := toolchain.Output()
	if err != nil {
		return "", fmt.Errorf("asking go for its version: %w", err)
	}
	_, _ = fmt.Fprintf(h, "%s\n%s\n%s", version, bin.Package, bin.LDFlags)
	return hex.EncodeToString(h.Sum(nil))[:12], nil
}

func lock(path string) (func(), error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX); err != nil {
		_ = f.Close()
		return nil, err
	}
	return func() { _ = f.Close() }, nil
}

func exists(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func tail(text string, lines int) string {
	all := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}
