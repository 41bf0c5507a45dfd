package release

import (
	"path"
	"regexp"
	"strings"
)

// Image is what the name of an image tells.
type Image struct {
	Repository, Tag, Digest string
	Maker                   Maker
	Version                 Version // of etcd; zero for a digest, "latest" or a partial version
}

// Maker is who builds an image. A mirror usually keeps the end of its name.
type Maker int

const (
	UnknownMaker Maker = iota
	Etcd
	Kubernetes
	Bitnami
	LikeBitnami // only its tag is one of Bitnami's, as in registry.example/etcd:3.6.4-debian-12-r3
)

var makers = []struct {
	Maker
	name *regexp.Regexp
}{
	{Etcd, regexp.MustCompile(`(^|/)(coreos|etcd-development)/etcd(-amd64)?:`)},
	{Kubernetes, regexp.MustCompile(`(^|/)(k8s\.gcr\.io|registry\.k8s\.io|google_containers)/etcd(-amd64)?:`)},
	{Bitnami, regexp.MustCompile(`(^|/)bitnami[a-z]*/etcd\b`)},
	{LikeBitnami, regexp.MustCompile(`etcd:[\d.]+-debian-\d+-r\d+(@|$)`)},
}

// ImageOf reads the field image of a container.
func ImageOf(reference string) (i Image) {
	i.Repository, i.Digest, _ = strings.Cut(reference, "@")
	if at := strings.LastIndexByte(i.Repository, ':'); at > strings.LastIndexByte(i.Repository, '/') {
		i.Repository, i.Tag = i.Repository[:at], i.Repository[at+1:]
	}
	for _, m := range makers {
		if m.name.MatchString(reference) {
			i.Maker = m.Maker
			break
		}
	}
	name := i.Name()
	for _, text := range []string{i.Tag, name[strings.LastIndexByte(name, '-')+1:]} { // the second is for etcd-v3.5.9
		if v := Parse(text); v.Major > 0 && i.mayHaveEtcd(v) {
			i.Version = v
			break
		}
	}
	return i
}

// Name is the last part of the repository, which stays the same in a mirror.
func (i Image) Name() string { return path.Base(i.Repository) }

// mayHaveEtcd knows that an image with etcd may have the version of another product, or a build number such as 2.4.1.
func (i Image) mayHaveEtcd(v Version) bool {
	if v.Major == 2 && v.Minor <= 3 && i.Name() == "etcd" {
		return true
	}
	isPlausible := v.Major == 3 && v.Minor >= 2 && v.Minor <= 9
	return isPlausible || i.IsOfficial()
}

// IsOfficial says that the image runs as root, and starts etcd with no script before it.
func (i Image) IsOfficial() bool { return i.Maker == Etcd || i.Maker == Kubernetes }

func (i Image) isBuiltByEtcd() bool {
	return i.Maker == Etcd || i.Maker == Kubernetes && Has(i.Version, CopiedByKubernetes)
}

// IsOfBitnami says that the image has Bitnami's user and scripts.
func (i Image) IsOfBitnami() bool { return i.Maker == Bitnami || i.Maker == LikeBitnami }

// User returns the ID under which the image runs if the pod names none; nil if it is not known.
func (i Image) User() *int64 {
	switch {
	case i.IsOfficial():
		return new(int64(0))
	case i.IsOfBitnami():
		return new(int64(1001))
	}
	return nil
}

// WorkingDir is that of an official image; "" if it is not known.
func (i Image) WorkingDir() string {
	switch {
	case i.isBuiltByEtcd() && Has(i.Version, BareImage):
		return "/var/lib/etcd"
	case i.IsOfficial() && i.Version != Version{}:
		return "/"
	}
	return ""
}

// RunsFirstArgument says that the image is known to take its first argument for the program. etcd's own has only a CMD
// since version 3, and the entry point of Bitnami's runs its arguments.
func (i Image) RunsFirstArgument() bool {
	return i.IsOfficial() && i.Version.Major != 2 || i.IsOfBitnami()
}

// MayBeBare says that the image may have no programs but those of etcd. Kubernetes has kept a shell in its images for
// longer than etcd.
func (i Image) MayBeBare() bool { return i.IsOfficial() && Has(i.Version, BareImage) }

// These match the tags that etcd and Kubernetes publish. With another suffix, somebody may have added to the image.
var (
	releaseTag      = regexp.MustCompile(`^v[\d.]+(-(alpha|beta|rc)\.\d+)?(-(amd64|arm64|ppc64le|s390x))?$`)
	tagOfKubernetes = regexp.MustCompile(`^[\d.]+-0$`)
)

// IsBare says that the image certainly has no programs but etcd, etcdctl and etcdutl.
func (i Image) IsBare() bool {
	isPublished := releaseTag.MatchString(i.Tag) || i.Maker == Kubernetes && tagOfKubernetes.MatchString(i.Tag)
	return i.MayBeBare() && i.isBuiltByEtcd() && isPublished
}

// HasScriptsOfBitnami says that the entry point overwrites ETCD_DATA_DIR, and can add its member to the cluster.
func (i Image) HasScriptsOfBitnami() bool {
	return i.IsOfBitnami() && !Lacks(i.Version, ScriptsInBitnamisImage)
}
