package rehearsal

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/etcdroll/etcdroll/internal/template/script"
)

// The scratch etcd listens as the member would, but on other ports. Its pod may get the address that a member has just
// given up, and a client that still dials this address must not write to scratch data.

// servingPort is for one more listener, on which the kubelet asks whether etcd serves. The moved ports follow it.
const servingPort = 21370

// listener is a port of the scratch etcd.
type listener struct {
	port int
	tls  bool
}

var (
	listenFlags = []string{"listen-client-urls", "listen-client-http-urls", "listen-metrics-urls", "listen-peer-urls"}
	listenURL   = regexp.MustCompile(`^(https?)://(.*):(\d{1,5})$`)
)

func (s *scratch) moveListeners() {
	for _, flag := range listenFlags {
		if s.Settings[flag] != "" {
			s.own[flag] = strings.Join(s.movedURLs(flag), ",")
		}
	}
	servesHTTP := "listen-client-urls"
	if s.own["listen-client-http-urls"] != "" {
		servesHTTP = "listen-client-http-urls"
	}
	s.own[servesHTTP] = strings.TrimPrefix(fmt.Sprintf("%s,http://0.0.0.0:%d", s.own[servesHTTP], servingPort), ",")

	// etcd demands this setting beside listen-client-urls, so a template that has dropped only it keeps that mistake.
	dropped := s.Complete && s.Settings["listen-client-urls"] != "" && s.Settings["advertise-client-urls"] == ""
	if !dropped {
		s.own["advertise-client-urls"] = fmt.Sprintf("http://127.0.0.1:%d", servingPort)
	}
}

// servingHost is the name under which the kubelet asks whether etcd serves, if etcd answers only to some names.
const servingHost = "etcdroll-rehearsal"

// admitKubelet adds to --host-whitelist, and does not replace it, so that it still turns away a probe of the template.
func (s *scratch) admitKubelet() {
	const flag = "host-whitelist"
	if list := s.Settings[flag]; list != "" && s.keeps(flag) {
		s.own[flag] = list + "," + servingHost
	}
}

// servingRequest is answered once etcd has committed an entry.
func (s *scratch) servingRequest() *corev1.HTTPGetAction {
	get := &corev1.HTTPGetAction{Path: "/health", Port: intstr.FromInt32(servingPort)}
	if s.own["host-whitelist"] != "" {
		get.HTTPHeaders = []corev1.HTTPHeader{{Name: "Host", Value: servingHost}}
	}
	return get
}

// movedURLs gives the same port to the same port, so two listeners that collide still do.
func (s *scratch) movedURLs(flag string) []string {
	var known, everywhere []string
	for url := range strings.SplitSeq(s.Settings[flag], ",") {
		parts := listenURL.FindStringSubmatch(strings.TrimSpace(url))
		if parts == nil { // such as a socket, whose directory the pod lacks
			s.leaveOut(flag)
			continue
		}
		scheme, host := parts[1], parts[2]
		port, _ := strconv.Atoi(parts[3]) // the pattern has checked it
		moved, seen := s.listeners[port]
		if !seen {
			moved.port = servingPort + 1 + len(s.listeners)
			s.portsBack = append(s.portsBack, fmt.Sprint(":", moved.port), fmt.Sprint(":", port))
		}
		moved.tls = moved.tls || scheme == "https"
		s.listeners[port] = moved
		if script.IsUnknown(host) { // the address of the pod
			everywhere = append(everywhere, fmt.Sprintf("%s://0.0.0.0:%d", scheme, moved.port))
		} else {
			known = append(known, fmt.Sprintf("%s://%s:%d", scheme, host, moved.port))
		}
	}
	// The pod's address can share its port with localhost, and 0.0.0.0 cannot.
	for _, url := range everywhere {
		port := url[strings.LastIndexByte(url, ':'):]
		known = slices.DeleteFunc(known, func(other string) bool { return strings.HasSuffix(other, port) })
		known = append(known, url)
	}
	return known
}
