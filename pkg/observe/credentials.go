package observe

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/pkg/etcd"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// credentials are what etcdroll presents to the members. They are read again for each
// event, so that a renewed certificate or password needs no restart.
type credentials struct {
	tls     *tls.Config // nil means plain HTTP; the server name is set per member
	login   etcd.Credentials
	origins []string // for messages, such as "password from Secret etcd-auth key password"
}

// objectReader reads Secrets and ConfigMaps, each only once, and only Secrets that the
// StatefulSet may use.
type objectReader struct {
	ctx   context.Context
	api   API
	set   *appsv1.StatefulSet
	cache map[string]map[string][]byte // data by kind and name, such as Secret/etcd-tls
}

// credentialsInvalid makes a problem with the credentials. The message appears in
// annotations, events and logs, so it must not contain a value from a Secret. Even the
// common name of a certificate is secret, because etcd can use it as the user name.
func credentialsInvalid(format string, args ...any) *roll.ConfigProblem {
	return &roll.ConfigProblem{Reason: roll.ReasonCredentialsInvalid, Message: fmt.Sprintf(format, args...)}
}

// readCredentials reads the certificates and the password that the settings name. A person
// must fix a ConfigProblem. An error, such as a timeout of the API server, may go away
// without help.
func readCredentials(ctx context.Context, api API, set *appsv1.StatefulSet, s Settings, now time.Time) (credentials, *roll.ConfigProblem, error) {
	objects := objectReader{ctx: ctx, api: api, set: set, cache: map[string]map[string][]byte{}}
	var c credentials
	var err error
	if s.TLS {
		err = c.readTLS(objects, s, now)
	}
	if err == nil && s.AuthSecret != "" {
		err = c.readLogin(objects, s)
	}
	var problem *roll.ConfigProblem
	switch {
	case errors.As(err, &problem):
		return credentials{}, problem, nil
	case err != nil:
		return credentials{}, nil, err
	}
	return c, nil, nil
}

// certificateRefs says where the CA, the certificate and its private key are. If ca is
// empty, trustedCAs searches for the CA.
type certificateRefs struct{ ca, cert, key keyRef }

// findCertificates uses the Secret that the settings name. If they name none, it finds the
// Secrets and ConfigMaps that the etcd container mounts at the paths in the settings.
func findCertificates(s Settings) (certificateRefs, error) {
	if name := s.TLSSecret; name != "" {
		return certificateRefs{keyRef{"Secret", name, "ca.crt"}, keyRef{"Secret", name, "tls.crt"}, keyRef{"Secret", name, "tls.key"}}, nil
	}
	var refs certificateRefs
	for _, f := range []struct {
		setting, file string
		ref           *keyRef
	}{{"tls.caFile", s.CAFile, &refs.ca}, {"tls.certFile", s.CertFile, &refs.cert}, {"tls.keyFile", s.KeyFile, &refs.key}} {
		if f.file == "" {
			continue
		}
		ref, err := s.certificateRef(f.setting, f.file)
		if err != nil {
			return certificateRefs{}, err
		}
		*f.ref = ref
	}
	return refs, nil
}

// certificateRef finds the Secret or ConfigMap that the etcd container mounts at the path
// file. key is the setting that names this path, such as tls.caFile.
func (s *Settings) certificateRef(key, file string) (keyRef, error) {
	if s.etcd.container == nil {
		return keyRef{}, credentialsInvalid("no container of the pod template runs etcd, so %s cannot be found: give tls.secretName in %s", key, ConfigKey).SolvedBy("tls.secretName", "NAME")
	}
	source, err := s.firstPod.secretOrConfigMapOf(s.etcd.container, file)
	if err != nil {
		return keyRef{}, credentialsInvalid("%s (%s): %s %v: give tls.secretName in %s", key, s.origin(key), file, err, ConfigKey).SolvedBy("tls.secretName", "NAME")
	}
	if key != "tls.caFile" || source.kind != "ConfigMap" {
		return source, nil
	}
	// A person who may only edit ConfigMaps must not choose the CA that etcdroll trusts. This matters if
	// config.yaml names the file, or if etcdroll sends a password.
	trustedByEtcd, _ := s.etcdWithoutConfigMaps().setting("trusted-ca-file")
	if file != trustedByEtcd && (s.IsConfigured(key) || s.AuthSecret != "") {
		return keyRef{}, credentialsInvalid("%s (%s): %s is on ConfigMap %s, and the pod template does not show that etcd itself trusts this file: give tls.secretName in %s", key, s.origin(key), file, source.name, ConfigKey).SolvedBy("tls.secretName", "NAME")
	}
	return source, nil
}

// readTLS reads the client certificate, its private key, and the CAs that etcdroll trusts.
func (c *credentials) readTLS(objects objectReader, s Settings, now time.Time) error {
	refs, err := findCertificates(s)
	if err != nil {
		return err
	}
	if s.TLSSecret != "" && !objects.has(refs.cert) { // the entries of this Secret are not named tls.crt and tls.key
		objects.findPair(&refs)
	}
	cert, err := objects.get(refs.cert)
	if err != nil {
		return err
	}
	key, err := objects.get(refs.key)
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return credentialsInvalid("%s and key %s in namespace %s are no usable pair: %s", refs.cert, refs.key.key, objects.set.Namespace, pairFault(err))
	}
	if leaf := pair.Leaf; leaf != nil && (now.After(leaf.NotAfter) || now.Before(leaf.NotBefore)) {
		return credentialsInvalid("%s in namespace %s: the certificate is valid from %s to %s only", refs.cert, objects.set.Namespace,
			leaf.NotBefore.UTC().Format(time.RFC3339), leaf.NotAfter.UTC().Format(time.RFC3339))
	}
	trusted, ca, err := objects.trustedCAs(refs, s, pair, now)
	if err != nil {
		return err
	}
	c.tls = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: trusted, Certificates: []tls.Certificate{pair}}
	c.origins = []string{"trusting " + ca.String(), "presenting " + refs.cert.String()}
	return nil
}

// findPair looks for a certificate and its private key under other names than tls.crt and
// tls.key. If the Secret has several pairs, findPair changes nothing, and the caller
// reports that tls.crt is missing.
func (r objectReader) findPair(refs *certificateRefs) {
	data, found := r.cache[refs.cert.object()], []certificateRefs{}
	for _, cert := range sortedKeys(data) {
		for _, key := range sortedKeys(data) {
			if _, err := tls.X509KeyPair(data[cert], data[key]); err == nil && cert != key {
				found = append(found, certificateRefs{refs.ca, keyRef{refs.cert.kind, refs.cert.name, cert}, keyRef{refs.key.kind, refs.key.name, key}})
			}
		}
	}
	if len(found) == 1 {
		*refs = found[0]
	}
}

// trustedCAs returns the CAs that must have signed the members' certificates, and where
// they come from.
func (r objectReader) trustedCAs(refs certificateRefs, s Settings, pair tls.Certificate, now time.Time) (*x509.CertPool, keyRef, error) {
	// If the Secret with the client certificate has no CA, trust the one with which etcd checks its clients.
	if s.TLSSecret != "" && !r.has(refs.ca) && s.CAFile != "" {
		ca, err := s.certificateRef("tls.caFile", s.CAFile)
		if err != nil {
			return nil, keyRef{}, err
		}
		refs.ca = ca
	}
	if refs.ca.name == "" {
		return r.findSigner(refs.cert, pair, now)
	}
	text, err := r.get(refs.ca)
	if err != nil {
		return nil, keyRef{}, err
	}
	cas := x509.NewCertPool()
	if !cas.AppendCertsFromPEM(text) {
		return nil, keyRef{}, credentialsInvalid("%s in namespace %s contains no PEM certificate", refs.ca, r.set.Namespace)
	}
	// This may be the CA with which etcd checks its clients, and not the one that signed the members' certificates.
	// If etcdroll has the certificate of a member, it sees the difference, and searches for the right CA.
	memberCert, _ := s.etcd.setting("cert-file")
	hasMemberCert := s.TLSSecret == "" && s.CertFile == memberCert
	if hasMemberCert && !s.IsConfigured("tls.caFile") && !IsSignedBy(pair, cas, now) {
		return r.findSigner(refs.cert, pair, now)
	}
	return cas, refs.ca, nil
}

// findSigner searches for the CA that signed the certificate pair, in the Secret of this
// certificate. cert says where the certificate is.
func (r objectReader) findSigner(cert keyRef, pair tls.Certificate, now time.Time) (*x509.CertPool, keyRef, error) {
	var data map[string][]byte
	if cert.kind == "Secret" { // a person who may only edit ConfigMaps must not choose the CA that etcdroll trusts
		data = r.cache[cert.object()]
	}
	others := slices.DeleteFunc(sortedKeys(data), func(key string) bool { return key == cert.key })
	for _, key := range append(others, cert.key) { // the certificate itself is last; it may be self-signed
		cas := x509.NewCertPool()
		if cas.AppendCertsFromPEM(data[key]) && IsSignedBy(pair, cas, now) {
			return cas, keyRef{cert.kind, cert.name, key}, nil
		}
	}
	return nil, keyRef{}, credentialsInvalid("%s %s does not contain the CA that signed its key %s: give tls.caFile in %s", cert.kind, cert.name, cert.key, ConfigKey).SolvedBy("tls.caFile", "PATH")
}

// IsSignedBy reports whether one of the CAs signed the certificate, directly or through
// intermediate certificates.
func IsSignedBy(pair tls.Certificate, cas *x509.CertPool, now time.Time) bool {
	intermediates := x509.NewCertPool()
	for _, der := range pair.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			intermediates.AddCert(c)
		}
	}
	_, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: cas, Intermediates: intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err == nil
}

// pairFault says why a certificate and a private key do not belong together. The text comes
// from the standard library and contains no part of the private key.
func pairFault(err error) string {
	return strings.TrimPrefix(OneLine(err.Error(), 200), "tls: ")
}

// defaultUser is the etcd user that Helm charts create. The Secrets of these charts
// contain only the password.
const defaultUser = "root"

var passwordName = regexp.MustCompile(`(?i)pass(word|wd)?$`)

// readLogin reads the user name and the password.
func (c *credentials) readLogin(objects objectReader, s Settings) error {
	password, err := objects.findPassword(s)
	if err != nil {
		return err
	}
	value, err := objects.get(password)
	if err != nil {
		return err
	}
	user, _ := objects.get(keyRef{"Secret", s.AuthSecret, "username"}) // may be missing
	trimmed := func(text []byte) string { return strings.TrimRight(string(text), "\r\n") }
	c.login.User, c.login.Password = cmp.Or(trimmed(user), defaultUser), trimmed(value)
	c.origins = append(c.origins, "password from "+password.String())
	return nil
}

// findPassword finds the key of the Secret that has the password: the one that the pod template
// names, or else the key password, or else the only key whose name ends in password. config.yaml
// cannot choose the key. Otherwise a person who may only edit the ConfigMap could make etcdroll
// send another value of the Secret.
func (r objectReader) findPassword(s Settings) (keyRef, error) {
	password := keyRef{"Secret", s.AuthSecret, cmp.Or(s.passwordKey, "password")}
	secret, err := r.getAll(password)
	if err != nil || s.passwordKey != "" || len(secret["password"]) > 0 {
		return password, err
	}
	similar := slices.DeleteFunc(sortedKeys(secret), func(k string) bool { return !passwordName.MatchString(k) })
	if len(similar) != 1 {
		return keyRef{}, credentialsInvalid("%s in namespace %s is missing or empty, and %d other keys have a name that ends in password: put the password of the etcd user into the key password (auth.secretName, %s)",
			password, r.set.Namespace, len(similar), s.origin("auth.secretName"))
	}
	password.key = similar[0]
	return password, nil
}

// has reports whether the key exists and can be read.
func (r objectReader) has(ref keyRef) bool {
	_, err := r.get(ref)
	return err == nil
}

// get returns the value of one key. If it is missing or empty, the error is a ConfigProblem.
func (r objectReader) get(ref keyRef) ([]byte, error) {
	data, err := r.getAll(ref)
	if err != nil {
		return nil, err
	}
	value := data[ref.key]
	if len(value) == 0 {
		return nil, credentialsInvalid("%s in namespace %s is missing or empty", ref, r.set.Namespace)
	}
	return value, nil
}

// getAll returns all data of the Secret or ConfigMap. The key in ref appears only in messages.
func (r objectReader) getAll(ref keyRef) (map[string][]byte, error) {
	if data, cached := r.cache[ref.object()]; cached {
		return data, nil
	}
	if len(validation.IsDNS1123Subdomain(ref.name)) > 0 {
		return nil, credentialsInvalid("%s is no name of a %s", quoted(ref.name), ref.kind)
	}
	data, err := r.fetch(ref)
	switch {
	case apierrors.IsNotFound(err):
		return nil, credentialsInvalid("%s %s (wanted for key %s) does not exist in namespace %s", ref.kind, ref.name, ref.key, r.set.Namespace)
	case apierrors.IsForbidden(err):
		return nil, credentialsInvalid("no right to get %s %s (wanted for key %s) in namespace %s: name it in the function's Role", ref.kind, ref.name, ref.key, r.set.Namespace)
	case err != nil:
		return nil, fmt.Errorf("get %s %s: %w", ref.kind, ref.name, err)
	}
	r.cache[ref.object()] = data
	return data, nil
}

// fetch reads all data of the Secret or ConfigMap from the API server. It refuses a Secret that
// does not belong to the StatefulSet. Otherwise a person who may edit the settings of etcdroll, but
// may not read Secrets, could make etcdroll use any Secret.
func (r objectReader) fetch(ref keyRef) (map[string][]byte, error) {
	if ref.kind == "Secret" {
		secret, err := r.api.Secret(r.ctx, r.set.Namespace, ref.name)
		if err != nil {
			return nil, err
		}
		if problem := ForeignSecret(secret, r.set); problem != nil {
			return nil, problem
		}
		return secret.Data, nil
	}
	m, err := r.api.ConfigMap(r.ctx, r.set.Namespace, ref.name)
	if err != nil {
		return nil, err
	}
	data := map[string][]byte{}
	for k, text := range m.Data {
		data[k] = []byte(text)
	}
	return data, nil
}

// serverName is the name that the certificate of this pod must contain.
func (s *Settings) serverName(set *appsv1.StatefulSet, pod string) string {
	return strings.NewReplacer("{pod}", pod, "{service}", s.Service, "{namespace}", set.Namespace).Replace(s.ServerName)
}
