package controllers

import (
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// repository is a work tree whose commits are served over HTTP.
type repository struct{ dir, url string }

func newRepository(t *testing.T, name string) repository {
	t.Helper()
	git, err := exec.LookPath("git")
	must(t, err)
	server := httptest.NewServer(&cgi.Handler{Path: git, Args: []string{"http-backend"},
		Env: []string{"GIT_PROJECT_ROOT=" + shared.Dir, "GIT_HTTP_EXPORT_ALL=true"}})
	t.Cleanup(server.Close)
	r := repository{dir: filepath.Join(shared.Dir, name), url: server.URL + "/" + name}
	must(t, os.Mkdir(r.dir, 0o700))
	r.git(t, "init", "--initial-branch=main")
	r.git(t, "config", "user.name", "test")
	r.git(t, "config", "user.email", "test@example.com")
	return r
}

func (r repository) git(t *testing.T, args ...string) string {
	t.Helper()
	git := exec.CommandContext(t.Context(), "git", args...)
	git.Dir, git.Env = r.dir, []string{"PATH=" + os.Getenv("PATH")} // without the user's settings, such as signing
	out, err := git.CombinedOutput()
	if err != nil {
		t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (r repository) head(t *testing.T) string { return r.git(t, "rev-parse", "HEAD") }

func (r repository) write(t *testing.T, file, text string) {
	t.Helper()
	path := filepath.Join(r.dir, file)
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, []byte(text), 0o600))
}

func (r repository) edit(t *testing.T, file string, replacements ...string) {
	t.Helper()
	r.write(t, file, edited(t, filepath.Join(r.dir, file), replacements...))
}

func (r repository) commit(t *testing.T) {
	t.Helper()
	r.git(t, "add", "--all")
	r.git(t, "commit", "--message="+t.Name())
}
