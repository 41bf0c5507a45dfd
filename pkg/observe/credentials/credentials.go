package credentials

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
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/etcdroll/etcdroll/internal/advice/runbook"
	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/template/certificates"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

// Credentials are what etcdroll presents to the members. They are read again for each
// event, so that a renewed certificate or password needs no restart.
type Credentials struct {
	TLS     *tls.Config // nil means plain HTTP; the server name is set per member
	Login   etcd.Credentials
	Origins []string // for messages, such as "password from Secret etcd-auth key password"
}

// API reads the objects that have the credentials.
type API interface {
	ConfigMap(ctx context.Context, namespace, name string) (*corev1.ConfigMap, error)
	Secret(ctx context.Context, namespace, name string) (*corev1.Secret, error)
}

// EtcdFile reads the file that a flag of etcd names from its Secret or ConfigMap. It returns nil if that is not possible.
func EtcdFile(ctx context.Context, api API, set *appsv1.StatefulSet, s settings.Settings, flag string) []byte {
	file, _ := s.Etcd.Setting(flag)
	ref, err := certificateRef(s, flag, file)
	if err != nil || file == "" {
		return nil
	}
	data, _ := objectReader{ctx: ctx, api: api, set: set}.fetch(ref)
	return data[ref.Key]
}

// objectReader reads Secrets and ConfigMaps, each only once, and only Secrets that the
// StatefulSet may use.
type objectReader struct {
	ctx   context.Context
	api   API
	set   *appsv1.StatefulSet
	cache map[string]map[string][]byte // data by kind and name, such as Secret/etcd-tls
}

// Invalid makes a problem with the credentials. The message appears in
// annotations, events and logs, so it must not contain a value from a Secret. Even the
// common name of a certificate is secret, because etcd can use it as the user name.
func Invalid(format string, args ...any) *rollout.ConfigProblem {
	return &rollout.ConfigProblem{Reason: rollout.ReasonCredentialsInvalid, Message: fmt.Sprintf(format, args...)}
}

// Read reads the certificates and the password that the settings name. A person
// must fix a ConfigProblem. An error, such as a timeout of the API server, may go away
// without help.
func Read(ctx context.Context, api API, set *appsv1.StatefulSet, s settings.Settings, now time.Time) (Credentials, *rollout.ConfigProblem, error) {
	objects := objectReader{ctx: ctx, api: api, set: set, cache: map[string]map[string][]byte{}}
	var c Credentials
	err := c.readTLS(objects, s, now)
	if err == nil && s.AuthSecret != "" {
		err = c.readLogin(objects, s)
	}
	return c.unless(err)
}

// WithTLSOf returns the same login with the certificates that other settings name.
func (c Credentials) WithTLSOf(ctx context.Context, api API, set *appsv1.StatefulSet, s settings.Settings, now time.Time) (Credentials, *rollout.ConfigProblem, error) {
	other := Credentials{Login: c.Login}
	err := other.readTLS(objectReader{ctx: ctx, api: api, set: set, cache: map[string]map[string][]byte{}}, s, now)
	if c.Login.Password != "" {
		other.Origins = append(other.Origins, c.Origins[len(c.Origins)-1])
	}
	return other.unless(err)
}

func (c Credentials) unless(err error) (Credentials, *rollout.ConfigProblem, error) {
	if problem, ok := errors.AsType[*rollout.ConfigProblem](err); ok {
		return Credentials{}, problem, nil
	}
	if err != nil {
		return Credentials{}, nil, err
	}
	return c, nil, nil
}

// certificateRefs says where the CA, the certificate and its private key are. If ca is
// empty, trustedCAs searches for the CA.
type certificateRefs struct{ CA, Cert, Key podspec.KeyRef }

// FindCertificates uses the Secret that the settings name. If they name none, it finds the
// Secrets and ConfigMaps that the etcd container mounts at the paths in the settings.
func FindCertificates(s settings.Settings) (certificateRefs, error) {
	if name := s.TLSSecret; name != "" {
		return certificateRefs{secretKey(name, "ca.crt"), secretKey(name, "tls.crt"), secretKey(name, "tls.key")}, nil
	}
	ca, caErr := certificateRef(s, "tls.caFile", s.CAFile)
	cert, certErr := certificateRef(s, "tls.certFile", s.CertFile)
	key, keyErr := certificateRef(s, "tls.keyFile", s.KeyFile)
	return certificateRefs{ca, cert, key}, cmp.Or(caErr, certErr, keyErr)
}

func secretKey(name, key string) podspec.KeyRef {
	return podspec.KeyRef{Kind: "Secret", Name: name, Key: key}
}

// certificateRef finds the Secret or ConfigMap that the etcd container mounts at the path
// file. key is the setting that names this path, such as tls.caFile. Without a path, the result is empty.
func certificateRef(s settings.Settings, key, file string) (podspec.KeyRef, error) {
	if file == "" {
		return podspec.KeyRef{}, nil
	}
	if s.Etcd.Container == nil {
		return podspec.KeyRef{}, Invalid("no container of the pod template runs etcd, so %s cannot be found: give tls.secretName in %s", key, settings.ConfigKey).SolvedBy("tls.secretName", "NAME")
	}
	source, err := s.FirstPod.SecretOrConfigMapOf(s.Etcd.Container, file)
	if err != nil {
		return podspec.KeyRef{}, Invalid("%s (%s): %s %v: give tls.secretName in %s", key, s.OriginOf(key), file, err, settings.ConfigKey).SolvedBy("tls.secretName", "NAME")
	}
	if key != "tls.caFile" || source.Kind != "ConfigMap" {
		return source, nil
	}
	// A person who may only edit ConfigMaps must not choose the CA that etcdroll trusts. This matters if
	// config.yaml names the file, or if etcdroll sends a password.
	trustedByEtcd, _ := s.EtcdWithoutConfigMaps().Setting("trusted-ca-file")
	if file != trustedByEtcd && (s.IsConfigured(key) || s.AuthSecret != "") {
		return podspec.KeyRef{}, Invalid("%s (%s): %s is on ConfigMap %s, and the pod template does not show that etcd itself trusts this file: give tls.secretName in %s", key, s.OriginOf(key), file, source.Name, settings.ConfigKey).SolvedBy("tls.secretName", "NAME")
	}
	return source, nil
}

// readTLS reads the client certificate, its private key, and the CAs that etcdroll trusts.
func (c *Credentials) readTLS(objects objectReader, s settings.Settings, now time.Time) error {
	if !s.TLS {
		return nil
	}
	if problem := s.TemplateLacksTLSFile(); problem != nil {
		return problem
	}
	refs, err := FindCertificates(s)
	if err != nil {
		return err
	}
	if s.TLSSecret != "" && !objects.has(refs.Cert) { // the entries of this Secret are not named tls.crt and tls.key
		objects.findPair(&refs)
	}
	cert, err := objects.get(refs.Cert)
	if err != nil {
		return err
	}
	key, err := objects.get(refs.Key)
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		fault := strings.TrimPrefix(safetext.OneLine(err.Error(), 200), "tls: ") // the standard library quotes no part of the private key
		return Invalid("%s and key %s in namespace %s are no usable pair: %s", refs.Cert, refs.Key.Key, objects.set.Namespace, fault)
	}
	if leaf := pair.Leaf; leaf != nil && (now.After(leaf.NotAfter) || now.Before(leaf.NotBefore)) {
		problem := Invalid("%s in namespace %s: the certificate is valid from %s to %s only", refs.Cert, objects.set.Namespace,
			leaf.NotBefore.UTC().Format(time.RFC3339), leaf.NotAfter.UTC().Format(time.RFC3339))
		problem.Expired = s.TLSSecret == "" // otherwise the certificate is etcdroll's own
		return problem
	}
	trusted, ca, err := objects.trustedCAs(refs, s, pair, now)
	if err != nil {
		return err
	}
	c.TLS = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: trusted, Certificates: []tls.Certificate{pair}}
	c.Origins = []string{"trusting " + ca.String(), "presenting " + refs.Cert.String()}
	return nil
}

// findPair looks for a certificate and its private key under other names than tls.crt and
// tls.key. If the Secret has several pairs, findPair changes nothing, and the caller
// reports that tls.crt is missing.
func (r objectReader) findPair(refs *certificateRefs) {
	data, found := r.cache[refs.Cert.Object()], []certificateRefs{}
	for _, cert := range lookup.SortedKeys(data) {
		for _, key := range lookup.SortedKeys(data) {
			if _, err := tls.X509KeyPair(data[cert], data[key]); err == nil && cert != key {
				found = append(found, certificateRefs{refs.CA, secretKey(refs.Cert.Name, cert), secretKey(refs.Key.Name, key)})
			}
		}
	}
	if len(found) == 1 {
		*refs = found[0]
	}
}

// trustedCAs returns the CAs that must have signed the members' certificates, and where
// they come from.
func (r objectReader) trustedCAs(refs certificateRefs, s settings.Settings, pair tls.Certificate, now time.Time) (*x509.CertPool, podspec.KeyRef, error) {
	// If the Secret with the client certificate has no CA, trust the one with which etcd checks its clients.
	if s.TLSSecret != "" && !r.has(refs.CA) && s.CAFile != "" {
		ca, err := certificateRef(s, "tls.caFile", s.CAFile)
		if err != nil {
			return nil, podspec.KeyRef{}, err
		}
		refs.CA = ca
	}
	if refs.CA.Name == "" {
		return r.findSigner(refs.Cert, pair, now, nil)
	}
	text, err := r.get(refs.CA)
	if err != nil {
		return nil, podspec.KeyRef{}, err
	}
	cas := x509.NewCertPool()
	if !cas.AppendCertsFromPEM(text) {
		return nil, podspec.KeyRef{}, Invalid("%s in namespace %s contains no PEM certificate", refs.CA, r.set.Namespace)
	}
	// This may be the CA with which etcd checks its clients, and not the one that signed the members' certificates.
	// If etcdroll has the certificate of a member, it sees the difference, and searches for the right CA.
	memberCert, _ := s.Etcd.Setting("cert-file")
	hasMemberCert := s.TLSSecret == "" && s.CertFile == memberCert
	if hasMemberCert && !s.IsConfigured("tls.caFile") {
		if why := certificates.Verify(pair, cas, now); why != nil {
			return r.findSigner(refs.Cert, pair, now, signerProblem(refs.Cert, refs.CA, why, now))
		}
	}
	return cas, refs.CA, nil
}

// signerProblem says why a CA is of no use although it may have signed the certificate. It is nil for a foreign CA.
func signerProblem(cert, ca podspec.KeyRef, err error, now time.Time) *rollout.ConfigProblem {
	remedy := "issue the certificates again"
	switch {
	case err.Error() == (x509.UnknownAuthorityError{}).Error():
		return nil
	case certificates.IsOutOfDate(err):
		remedy = "renew the CA, which etcd loads only at its start (" + runbook.Address + "etcd-has-an-outdated-ca)"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		// Another CA of the same name gives this error, and so does a signature that Go no longer accepts.
		return Invalid("%s cannot be verified with %s: %s: give tls.caFile in %s, or %s",
			cert, ca, safetext.Verification(err, now), settings.ConfigKey, remedy).SolvedBy("tls.caFile", "PATH")
	}
	problem := Invalid("%s cannot be verified with %s: %s: %s", cert, ca, safetext.Verification(err, now), remedy)
	problem.Expired = certificates.IsOutOfDate(err)
	return problem
}

// findSigner searches for the CA that signed the certificate pair, in the Secret of this
// certificate. cert says where the certificate is, and problem what is wrong with a CA that was tried before.
func (r objectReader) findSigner(cert podspec.KeyRef, pair tls.Certificate, now time.Time, problem *rollout.ConfigProblem) (*x509.CertPool, podspec.KeyRef, error) {
	var data map[string][]byte
	if cert.Kind == "Secret" { // a person who may only edit ConfigMaps must not choose the CA that etcdroll trusts
		data = r.cache[cert.Object()]
	}
	others := slices.DeleteFunc(lookup.SortedKeys(data), func(key string) bool { return key == cert.Key })
	for _, key := range append(others, cert.Key) { // the certificate itself is last; it may be self-signed
		cas, ca := x509.NewCertPool(), podspec.KeyRef{Kind: cert.Kind, Name: cert.Name, Key: key}
		if !cas.AppendCertsFromPEM(data[key]) {
			continue
		}
		err := certificates.Verify(pair, cas, now)
		if err == nil {
			return cas, ca, nil
		}
		problem = cmp.Or(problem, signerProblem(cert, ca, err, now))
	}
	if problem != nil {
		return nil, podspec.KeyRef{}, problem
	}
	return nil, podspec.KeyRef{}, Invalid("%s %s does not contain the CA that signed its key %s: give tls.caFile in %s", cert.Kind, cert.Name, cert.Key, settings.ConfigKey).SolvedBy("tls.caFile", "PATH")
}

// defaultUser is the etcd user that Helm charts create. The Secrets of these charts
// contain only the password.
const defaultUser = "root"

var passwordName = regexp.MustCompile(`(?i)pass(word|wd)?$`)

// readLogin reads the user name and the password.
func (c *Credentials) readLogin(objects objectReader, s settings.Settings) error {
	password, err := objects.findPassword(s)
	if err != nil {
		return err
	}
	value, err := objects.get(password)
	if err != nil {
		return err
	}
	user, _ := objects.get(secretKey(s.AuthSecret, "username")) // may be missing
	trimmed := func(text []byte) string { return strings.TrimRight(string(text), "\r\n") }
	c.Login.User, c.Login.Password = cmp.Or(trimmed(user), defaultUser), trimmed(value)
	c.Origins = append(c.Origins, "password from "+password.String())
	return nil
}

// findPassword finds the key of the Secret that has the password: the one that the pod template
// names, or else the key password, or else the only key whose name ends in password. config.yaml
// cannot choose the key. Otherwise a person who may only edit the ConfigMap could make etcdroll
// send another value of the Secret.
func (r objectReader) findPassword(s settings.Settings) (podspec.KeyRef, error) {
	password := secretKey(s.AuthSecret, cmp.Or(s.PasswordKey, "password"))
	secret, err := r.getAll(password)
	if err != nil || s.PasswordKey != "" || len(secret["password"]) > 0 {
		return password, err
	}
	similar := slices.DeleteFunc(lookup.SortedKeys(secret), func(k string) bool { return !passwordName.MatchString(k) })
	if len(similar) != 1 {
		return podspec.KeyRef{}, Invalid("%s in namespace %s is missing or empty, and %d other keys have a name that ends in password: put the password of the etcd user into the key password (auth.secretName, %s)",
			password, r.set.Namespace, len(similar), s.OriginOf("auth.secretName"))
	}
	password.Key = similar[0]
	return password, nil
}

// has reports whether the key exists and can be read.
func (r objectReader) has(ref podspec.KeyRef) bool {
	_, err := r.get(ref)
	return err == nil
}

// get returns the value of one key. If it is missing or empty, the error is a ConfigProblem.
func (r objectReader) get(ref podspec.KeyRef) ([]byte, error) {
	data, err := r.getAll(ref)
	if err != nil {
		return nil, err
	}
	value := data[ref.Key]
	if len(value) == 0 {
		return nil, Invalid("%s in namespace %s is missing or empty", ref, r.set.Namespace)
	}
	return value, nil
}

// getAll returns all data of the Secret or ConfigMap. The key in ref appears only in messages.
func (r objectReader) getAll(ref podspec.KeyRef) (map[string][]byte, error) {
	if data, cached := r.cache[ref.Object()]; cached {
		return data, nil
	}
	if len(validation.IsDNS1123Subdomain(ref.Name)) > 0 {
		return nil, Invalid("%s is no name of a %s", safetext.Quoted(ref.Name), ref.Kind)
	}
	data, err := r.fetch(ref)
	switch {
	case apierrors.IsNotFound(err):
		return nil, Invalid("%s %s (wanted for key %s) does not exist in namespace %s", ref.Kind, ref.Name, ref.Key, r.set.Namespace)
	case apierrors.IsForbidden(err):
		return nil, Invalid("no permission to get %s %s (wanted for key %s) in namespace %s: name it in the function's Role (for a Secret, with the chart value secrets)", ref.Kind, ref.Name, ref.Key, r.set.Namespace)
	case err != nil:
		return nil, fmt.Errorf("get %s %s: %w", ref.Kind, ref.Name, err)
	}
	r.cache[ref.Object()] = data
	return data, nil
}

// fetch reads all data of the Secret or ConfigMap from the API server. It refuses a Secret that
// does not belong to the StatefulSet. Otherwise a person who may edit the settings of etcdroll, but
// may not read Secrets, could make etcdroll use any Secret.
func (r objectReader) fetch(ref podspec.KeyRef) (map[string][]byte, error) {
	if ref.Kind == "Secret" {
		secret, err := r.api.Secret(r.ctx, r.set.Namespace, ref.Name)
		if err != nil {
			return nil, err
		}
		if problem := ForeignSecret(secret, r.set); problem != nil {
			return nil, problem
		}
		return secret.Data, nil
	}
	m, err := r.api.ConfigMap(r.ctx, r.set.Namespace, ref.Name)
	if err != nil {
		return nil, err
	}
	data := map[string][]byte{}
	for k, text := range m.Data {
		data[k] = []byte(text)
	}
	return data, nil
}
