package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"slices"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
	"golang.org/x/mod/semver"
)

// push pushes OCI layouts to the registry in their names. If one of them exists with other
// content, it pushes none.
func push(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("push", flag.ContinueOnError)
	replace := flags.Bool("replace", false, "replace tags that exist with other content, and the tag latest")
	if err := flags.Parse(args); err != nil {
		return err
	}
	options := []remote.Option{remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain)}
	var all []artifact
	for _, dir := range flags.Args() {
		a, err := readLayout(dir)
		if err != nil {
			return err
		}
		if !*replace {
			if err := checkUnchanged(a, options); err != nil {
				return err
			}
		}
		all = append(all, a)
	}
	updateLatest := moveLatest
	if *replace { // the chart in a clone of the repository asks for latest, whatever the version of the clone is
		updateLatest = tryLatest
	}
	for _, a := range all {
		if err := remote.Push(a.tag, a.content, options...); err != nil {
			if lacksRepository(err) {
				return fmt.Errorf("push %s: create the repository %s first: %w", a.tag, a.tag.RepositoryStr(), err)
			}
			return fmt.Errorf("push %s: %w", a.tag, err)
		}
		if err := updateLatest(a, options); err != nil {
			return fmt.Errorf("tag %s as latest: %w", a.tag, err)
		}
		fmt.Println("pushed", a.tag)
	}
	return nil
}

// checkUnchanged returns an error if the registry has the tag with other content.
func checkUnchanged(a artifact, options []remote.Option) error {
	existing, err := remote.Head(a.tag, options...)
	var answer *transport.Error
	if errors.As(err, &answer) && (answer.StatusCode == http.StatusNotFound || answer.StatusCode == http.StatusForbidden) {
		return nil // Some registries answer 403 for a repository that does not exist yet.
	}
	if err != nil {
		return fmt.Errorf("look for %s: %w", a.tag, err)
	}
	if existing.Digest != a.digest {
		return fmt.Errorf("%s exists with other content: the registry has %s, and this build has %s. "+
			"A published version never changes, so release the next version", a.tag, existing.Digest, a.digest)
	}
	return nil
}

// moveLatest gives an image the tag latest, which the manifests in config/ use. The tag never
// moves to a pre-release or back to an older version. A chart never gets it, because its
// versions do not start with v.
func moveLatest(a artifact, options []remote.Option) error {
	version := a.tag.TagStr()
	if !semver.IsValid(version) || semver.Prerelease(version) != "" {
		return nil
	}
	tags, err := remote.List(a.tag.Repository, options...)
	if err != nil {
		return err
	}
	for _, tag := range tags {
		if semver.Prerelease(tag) == "" && semver.Compare(tag, version) > 0 {
			return nil
		}
	}
	return setLatest(a, options)
}

// tryLatest only warns if latest exists and the registry refuses to move it. Registries with immutable tags share no
// code for that. But this one has just taken the same image under another tag, so a refusal can only concern the tag.
func tryLatest(a artifact, options []remote.Option) error {
	err := setLatest(a, options)
	var answer *transport.Error
	if !errors.As(err, &answer) || answer.Temporary() || answer.StatusCode >= http.StatusInternalServerError {
		return err
	}
	latest := a.tag.Tag("latest")
	if _, missing := remote.Head(latest, options...); missing != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "%s stays at an earlier image, so use the tag %s, as make install does. The registry says: %v\n",
		latest, a.tag.TagStr(), err)
	return nil
}

// lacksRepository recognises a registry that creates no repository at a push, such as ECR.
func lacksRepository(err error) bool {
	var answer *transport.Error
	return errors.As(err, &answer) &&
		slices.ContainsFunc(answer.Errors, func(d transport.Diagnostic) bool { return d.Code == transport.NameUnknownErrorCode })
}

func setLatest(a artifact, options []remote.Option) error {
	return remote.Push(a.tag.Tag("latest"), a.content, options...) // unlike Tag, it writes nothing if the tag is right
}
