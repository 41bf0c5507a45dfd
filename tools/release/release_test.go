package main

import (
	"archive/tar"
	"cmp"
	"errors"
	"io"
	"maps"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

const changelog = `# Changelog

## Unreleased

- For the next version.

## v1.2.3

- The notes of this version.

## v1.2.2

- Older notes.
`

// TestARelease makes a release as .github/workflows/release.yaml does, but with registries on
// loopback. Then it reads each part as a user would. To save time, it builds for this machine's
// platform only. CI also runs it with PLATFORMS and KREW_PLATFORMS for all platforms.
func TestARelease(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("builds all programs")
	}
	r := newRelease(t)
	if r.npm != "" {
		r.publishPlaceholder(t)
	}
	r.publish(t, "v1.2.3")
	images := strings.Fields(r.read(t, "release/images.txt"))

	t.Run("each image can be pulled for each platform, by tag and by digest", func(t *testing.T) {
		if len(images) != 4 {
			t.Fatalf("%d images and charts, want 4: %v", len(images), images)
		}
		for _, image := range images[:3] {
			tag, digest, _ := strings.Cut(image, "@")
			if got := digestOf(t, tag); got != digest {
				t.Errorf("%s is %s, want %s", tag, got, digest)
			}
			for _, platform := range r.platforms {
				config, err := pull(t, image, platform).ConfigFile()
				must(t, err)
				if got := config.OS + "/" + config.Architecture; got != platform {
					t.Errorf("%s for %s is for %s", tag, platform, got)
				}
			}
		}
	})

	t.Run("the program in an image runs and has the version", func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "kubectl-etcdroll")
		extract(t, pull(t, images[2], runtime.GOOS+"/"+runtime.GOARCH), "kubectl-etcdroll", file)
		if out, err := exec.CommandContext(t.Context(), file, "--version").CombinedOutput(); err != nil || !strings.Contains(string(out), "v1.2.3") {
			t.Errorf("%v: %s", err, out)
		}
	})

	t.Run("install.yaml and the chart name the images by digest", func(t *testing.T) {
		chart, _, _ := strings.Cut(images[3], "@")
		render := exec.CommandContext(t.Context(), "go", "run", "-C", "../../test/gitops/engines", "./render", "oci://"+chart, "etcdroll", "etcdroll")
		rendered, err := render.Output()
		must(t, err)
		for where, text := range map[string]string{"install.yaml": r.read(t, "release/install.yaml"), "the chart": string(rendered)} {
			for _, image := range images[:2] {
				if !strings.Contains(text, "image: "+image+"\n") {
					t.Errorf("%s does not name %s", where, image)
				}
			}
		}
	})

	t.Run("the checksums cover all files", func(t *testing.T) {
		check := exec.CommandContext(t.Context(), "sha256sum", "--check", "--strict", "SHA256SUMS")
		check.Dir = filepath.Join(r.dist, "release")
		out, err := check.CombinedOutput()
		if err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		files, err := os.ReadDir(check.Dir)
		must(t, err)
		for _, file := range files {
			if file.Name() != "SHA256SUMS" && !strings.Contains(string(out), file.Name()+": OK\n") {
				t.Errorf("SHA256SUMS lacks %s", file.Name())
			}
		}
	})

	t.Run("the list for the provenance has all files and images", func(t *testing.T) {
		want := r.read(t, "release/SHA256SUMS")
		for _, image := range images {
			tag, digest, _ := strings.Cut(image, "@sha256:")
			want += digest + "  " + tag[:strings.LastIndexByte(tag, ':')] + "\n"
		}
		if got := r.read(t, "subjects"); got != want {
			t.Errorf("got:\n%s\nwant:\n%s", got, want)
		}
	})

	t.Run("Krew finds the archives", func(t *testing.T) {
		manifest, sums := r.read(t, "release/etcdroll.yaml"), r.read(t, "release/SHA256SUMS")
		for _, platform := range r.krewPlatforms {
			archive := "kubectl-etcdroll_" + platform + ".tar.gz"
			sum := sumOf(sums, archive)
			if sum == "" || !strings.Contains(manifest, "/v1.2.3/"+archive+"\n      sha256: \""+sum+"\"\n") {
				t.Errorf("%s is %q, and the manifest has:\n%s", archive, sum, manifest)
			}
		}
	})

	t.Run("the SBOMs name the modules", func(t *testing.T) {
		for _, program := range []string{"trigger", "roll-fn", "kubectl-etcdroll"} {
			text := r.read(t, "release/"+program+".cdx.json")
			for _, want := range []string{`"pkg:golang/github.com/etcdroll/etcdroll@v1.2.3"`, `"pkg:golang/k8s.io/client-go@v`, `"pkg:golang/stdlib@1.`} {
				if !strings.Contains(text, want) {
					t.Errorf("the SBOM of %s lacks %s", program, want)
				}
			}
		}
	})

	t.Run("each part links to the manual of the tag", func(t *testing.T) { r.checkLinks(t, "v1.2.3") })

	t.Run("the notes are those of the version", func(t *testing.T) {
		if got := strings.TrimSpace(r.read(t, "notes.md")); got != "- The notes of this version." {
			t.Errorf("got %q", got)
		}
	})

	t.Run("npm finds the package", func(t *testing.T) {
		if r.npm == "" {
			t.Skip("there is no npm")
		}
		const npmPackage = "@etcdroll/pulumi@1.2.3"
		view, err := exec.CommandContext(t.Context(), "npm", "view", npmPackage, "dist.shasum", "--registry="+r.npm).Output()
		must(t, err)
		sum, err := exec.CommandContext(t.Context(), "sha1sum", filepath.Join(r.dist, "release/etcdroll-pulumi-1.2.3.tgz")).Output()
		must(t, err)
		if published := strings.TrimSpace(string(view)); published == "" || !strings.HasPrefix(string(sum), published) {
			t.Errorf("published %s, built %s", published, sum)
		}
		if tags, want := r.npmTags(t), map[string]string{"placeholder": "0.0.0", "latest": "1.2.3"}; !maps.Equal(tags, want) {
			t.Errorf("the tags are %v, want %v", tags, want)
		}
	})

	t.Run("a release can be repeated", func(t *testing.T) {
		sums := r.read(t, "release/SHA256SUMS")
		r.publish(t, "v1.2.3")
		if again := r.read(t, "release/SHA256SUMS"); again != sums {
			t.Errorf("the same commit gave other files:\n%s\n%s", sums, again)
		}
	})
}

// The README tells users to push the images of their clone, and then to install the chart of that clone.
func TestImagePushPushesTheImagesThatTheChartNames(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("builds all programs")
	}
	registry, dist := startRegistry(t)+"/etcdroll", t.TempDir()
	out, err := exec.CommandContext(t.Context(), "make", "-C", "../..", "image-push", "REGISTRY="+registry, "PLATFORMS=linux/"+runtime.GOARCH, "DIST="+dist).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	program, err := os.ReadFile(filepath.Join(dist, "roll-fn-linux-"+runtime.GOARCH))
	must(t, err)
	checkLinksTo(t, "main", "the function of a clone", program)
	chart, err := exec.CommandContext(t.Context(), "go", "run", "-C", "../../test/gitops/engines", "./render", "../../../deploy/charts/etcdroll", "etcdroll", "etcd").Output()
	must(t, err)
	images := regexp.MustCompile(`image: ghcr.io/etcdroll(\S+)`).FindAllStringSubmatch(string(chart), -1)
	if len(images) < 2 {
		t.Fatalf("the chart names these images: %v", images)
	}
	for _, image := range images {
		if digestOf(t, registry+image[1]) == "" {
			t.Errorf("the registry lacks %s", image[1])
		}
	}
	digests := `{"trigger":"` + digestOf(t, registry+"/trigger") + `","roll-fn":"` + digestOf(t, registry+"/roll-fn") + `"}`
	if !strings.Contains(string(out), "\n"+digests+"\n") {
		t.Errorf("the output lacks the line %s:\n%s", digests, out)
	}
}

func TestAVersionNeedsNotes(t *testing.T) {
	r := newRelease(t)
	for version, message := range map[string]string{
		"v1.2.4": `no notes under the heading "## v1.2.4"`,
		"1.2.3":  `1.2.3 is no semantic version`,
	} {
		if out, err := r.run(t, version); err == nil || !strings.Contains(out, message) {
			t.Errorf("%s: %v\n%s\nwant: %s", version, err, out, message)
		}
	}
}

type release struct {
	registry, npm, dist, changelog string
	platforms, krewPlatforms       []string
}

func newRelease(t *testing.T) release {
	t.Helper()
	r := release{
		registry: startRegistry(t) + "/etcdroll", dist: t.TempDir(), changelog: filepath.Join(t.TempDir(), "CHANGELOG.md"),
		platforms:     strings.Fields(cmp.Or(os.Getenv("PLATFORMS"), runtime.GOOS+"/"+runtime.GOARCH)),
		krewPlatforms: strings.Fields(cmp.Or(os.Getenv("KREW_PLATFORMS"), runtime.GOOS+"_"+runtime.GOARCH)),
	}
	must(t, os.WriteFile(r.changelog, []byte(changelog), 0o600))
	if _, err := exec.LookPath("npm"); err == nil {
		server := httptest.NewServer(newNpmRegistry())
		t.Cleanup(server.Close)
		r.npm = server.URL
	}
	return r
}

func (r release) run(t *testing.T, version string) (string, error) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "make", "-C", "../..", "release", "VERSION="+version, "REGISTRY="+r.registry, "NPM_REGISTRY="+r.npm,
		"DIST="+r.dist, "CHANGELOG="+r.changelog, "PLATFORMS="+strings.Join(r.platforms, " "), "KREW_PLATFORMS="+strings.Join(r.krewPlatforms, " "))
	command.Env = append(os.Environ(), r.npmLogin())
	out, err := command.CombinedOutput()
	return string(out), err
}

func (r release) publish(t *testing.T, version string) {
	t.Helper()
	if out, err := r.run(t, version); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func (r release) read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(r.dist, file))
	must(t, err)
	return string(text)
}

func pull(t *testing.T, image, platform string) v1.Image {
	t.Helper()
	reference, err := name.ParseReference(image)
	must(t, err)
	p, err := v1.ParsePlatform(platform)
	must(t, err)
	pulled, err := remote.Image(reference, remote.WithPlatform(*p))
	must(t, err)
	return pulled
}

func extract(t *testing.T, image v1.Image, program, to string) {
	t.Helper()
	files := mutate.Extract(image)
	defer func() { _ = files.Close() }()
	for r := tar.NewReader(files); ; {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			t.Fatalf("the image lacks %s", program)
		}
		must(t, err)
		if header.Name == program {
			content, err := io.ReadAll(r)
			must(t, err)
			must(t, os.WriteFile(to, content, header.FileInfo().Mode()))
			return
		}
	}
}

// sumOf returns the checksum of a file from the lines of SHA256SUMS.
func sumOf(sums, file string) string {
	words := strings.Fields(sums)
	if i := slices.Index(words, file); i > 0 {
		return words[i-1]
	}
	return ""
}
