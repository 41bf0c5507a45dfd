package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/kustomize/api/konfig"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// The limits for all inputs together.
const (
	maxInputBytes = 32 << 20
	maxFiles      = 10000
)

const downloadTimeout = time.Minute

type file struct {
	name     string // for messages
	content  []byte
	inFolder bool // the user did not name the file itself
}

// load reads what one argument of -f names.
func (in *Input) load(name string, stdin io.Reader) error {
	switch {
	case name == "-":
		return in.add(file{name: "standard input"}, stdin)
	case strings.HasPrefix(name, "http://"), strings.HasPrefix(name, "https://"):
		return in.download(name)
	}
	paths := []string{name}
	if _, err := os.Stat(name); err != nil {
		if matches, _ := filepath.Glob(name); len(matches) > 0 { // a pattern that the shell did not expand
			paths = matches
		}
	}
	for _, path := range paths {
		if err := in.loadPath(path, false); err != nil {
			return err
		}
	}
	return nil
}

func (in *Input) add(f file, from io.Reader) (err error) {
	f.content, err = io.ReadAll(io.LimitReader(from, int64(maxInputBytes-in.size+1)))
	switch {
	case err != nil:
		return fileError(f.name, err)
	case in.size+len(f.content) > maxInputBytes:
		return fmt.Errorf("%s: the input is larger than the limit of %d MiB: pass only the manifests of etcd", f.name, maxInputBytes>>20)
	case len(in.files) == maxFiles:
		return fmt.Errorf("%s: the input has more than the limit of %d files: pass only the manifests of etcd", f.name, maxFiles)
	}
	in.files, in.size = append(in.files, f), in.size+len(f.content)
	return nil
}

func (in *Input) download(address string) error {
	parsed, err := url.Parse(address)
	if err != nil {
		return fmt.Errorf("the URL is not valid: %w", errors.Unwrap(err))
	}
	answer, err := (&http.Client{Timeout: downloadTimeout}).Get(address)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: the server answers %s", parsed.Redacted(), answer.Status)
	}
	return in.add(file{name: parsed.Redacted()}, answer.Body)
}

func (in *Input) loadPath(path string, inFolder bool) error {
	info, err := os.Stat(path)
	hasManifestName := slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(path)))
	switch {
	case err != nil && inFolder && !hasManifestName:
		return nil
	case err != nil:
		return fileError(path, err)
	case isKustomization(path) && !inFolder:
		return in.kustomizationError(path)
	case inFolder && !info.IsDir() && (!hasManifestName || !info.Mode().IsRegular()):
		return nil
	}
	resolved, _ := filepath.EvalSymlinks(path) // fails for a pipe, such as /dev/fd/63
	resolved = cmp.Or(resolved, path)
	if in.seen[resolved] {
		return nil
	}
	in.seen[resolved] = true
	if info.IsDir() {
		return in.loadFolder(path)
	}
	f, err := os.Open(path)
	if err != nil {
		return fileError(path, err)
	}
	defer f.Close()
	return in.add(file{name: path, inFolder: inFolder}, f)
}

func (in *Input) loadFolder(folder string) error {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return fileError(folder, err)
	}
	if i := slices.IndexFunc(entries, func(e fs.DirEntry) bool { return isKustomization(e.Name()) }); i >= 0 {
		if err := in.skipKustomization(filepath.Join(folder, entries[i].Name())); err != nil { // before those of the subfolders
			return err
		}
	}
	for _, entry := range entries {
		if entry.Name() == ".git" {
			continue
		}
		if err := in.loadPath(filepath.Join(folder, entry.Name()), true); err != nil {
			return err
		}
	}
	return nil
}

func isKustomization(path string) bool {
	return slices.Contains(konfig.RecognizedKustomizationFileNames(), filepath.Base(path))
}

// skipKustomization lets adopt read the plain files, except the patches, which look like second copies of their objects.
// plan compares with what runs, so it needs the result of the kustomization.
func (in *Input) skipKustomization(path string) error {
	if in.source.command != "adopt" {
		return in.kustomizationError(path)
	}
	var kustomization struct {
		Patches               []struct{ Path string }
		PatchesStrategicMerge []string
	}
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Size() < maxDocumentBytes {
		text, _ := os.ReadFile(path)
		_ = safetext.ParseYAML(string(text), &kustomization) // at worst, a patch is read
	}
	skipped := append(kustomization.PatchesStrategicMerge, filepath.Base(path))
	for _, p := range kustomization.Patches {
		skipped = append(skipped, cmp.Or(p.Path, filepath.Base(path)))
	}
	for _, name := range skipped {
		resolved, _ := filepath.EvalSymlinks(filepath.Join(filepath.Dir(path), name))
		in.seen[resolved] = true
	}
	in.notes = append(in.notes, noteText("only the plain files were read, because %v", in.kustomizationError(path)))
	return nil
}

func (in *Input) kustomizationError(path string) error {
	build := "kubectl kustomize " + plugin.ShellQuoted(filepath.Dir(path))
	how := build + " | kubectl etcdroll " + in.source.command + " -f -"
	if in.source.otherFlag != "" {
		how = in.source.otherFlag + " <(" + build + ")"
	}
	return fmt.Errorf("%s is a kustomization, which can change the manifests: pass its result, with %s", path, how)
}

// fileError leaves out the name of the system call.
func fileError(name string, err error) error {
	if ofPath, ok := errors.AsType[*fs.PathError](err); ok {
		err = ofPath.Err
	}
	return fmt.Errorf("cannot read %q: %w", name, err)
}
