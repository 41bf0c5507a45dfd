// Package etcd has the types for calls to etcd members. Package probe makes the calls.
package etcd

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"

	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Endpoint says how to reach one member.
type Endpoint struct {
	Index   int         // of the pod in its StatefulSet, and of the member in Reading.Members
	Address string      // host:port; the host is the pod's IP
	TLS     *tls.Config // nil means plain HTTP; ServerName is the name that the certificate must contain
	PodName string
	Absent  bool // the pod has no address or has ended, so no call is made

	// Dial connects through a tunnel that ends in the pod. kubectl needs it, because it
	// cannot reach pods directly. If Dial is nil, calls go to Address.
	Dial func(context.Context) (net.Conn, error)

	// DNSName is the pod's own name in the cluster's DNS, or "". Without TLS, it is the authority of each request,
	// by which a service mesh routes. It is never resolved.
	DNSName string
}

// Credentials are those of an etcd user. Without a password, etcd uses the name in the client
// certificate.
type Credentials struct {
	User, Password string
}

// String hides the user name and the password, because messages are written to annotations,
// events and logs.
func (c Credentials) String() string {
	if c.Password == "" {
		return "without a password"
	}
	return "with user name and password"
}

// GoString hides the user name and the password from %#v.
func (c Credentials) GoString() string { return "etcd.Credentials{" + c.String() + "}" }

// LogValue hides the user name and the password from logs.
func (c Credentials) LogValue() slog.Value { return slog.StringValue(c.String()) }

// MarshalText hides the user name and the password from JSON and YAML.
func (c Credentials) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// Reading is the result of a probe. Missing data has the zero value, with which no gate passes.
type Reading struct {
	Members    []snapshot.Member // by the index of the pod
	Commit     uint64            // the leader's commit index at the beginning of the probe; 0 if unknown
	AlarmsRead snapshot.Answer   // No: the etcd user may not read the alarms
	Alarms     []snapshot.Alarm
	Auth       snapshot.Answer // whether authentication is enabled in etcd

	// ReadMetrics adds to Members what only their metrics say. It is nil if the probe has done that.
	ReadMetrics func(context.Context) `json:"-"`
}
