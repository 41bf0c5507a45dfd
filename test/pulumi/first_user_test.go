package pulumi

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/etcdroll/etcdroll/test/config/overlay"
	"github.com/etcdroll/etcdroll/test/e2e/access"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/observer"
)

const keyspace = "keyspace-etcd-group-0"

// Both sets exist before etcdroll, and then move to new nodes. They are always created with client-side apply: since
// version 4.29, the provider sends that POST in both modes, and ours is older.
func TestTheProgramOfOurFirstUsersRollsBothSets(t *testing.T) {
	inBothModes(t, func(p *project) {
		p.createKeyspaceSecret()
		ownMode := p.env
		p.env = append(p.env, "PULUMI_K8S_ENABLE_SERVER_SIDE_APPLY=false")
		p.writeFirstUser("v1")
		p.edit("index.ts", "withEtcdroll = true", "withEtcdroll = false")
		p.start("stack init dev").mustSucceed(startTimeout)
		p.up().mustSucceed(rolloutTimeout)
		p.env = ownMode

		s := exampleStack{project: p, sets: map[string]*observer.Observer{}}
		s.observe(p.namespace, "etcd", access.Access{})
		s.observe(p.namespace, keyspace, s.withCertificate("any."+keyspace+"-peer."+p.namespace))
		from := s.marks()
		p.writeFirstUser("v1")
		p.up().mustSucceed(exampleTimeout)
		p.writeFirstUser("v2")
		p.checkPreviewPasses("etcd", keyspace)
		p.up().mustSucceed(exampleTimeout)
		s.checkReports(from, 3)
		p.checkPreviewIsClean()
	})
}

func (p *project) createKeyspaceSecret() {
	p.Helper()
	out, err := shared.Shell(p.ctx, fmt.Sprintf(`cd '%s' && SET=%s NS=%s &&
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=etcd -keyout tls.key -out tls.crt \
			-addext "subjectAltName=DNS:*.$SET-peer.$NS,DNS:*.$SET-peer.$NS.svc.cluster.local,DNS:$SET-service.$NS" &&
		kubectl -n $NS create secret generic $SET-cluster-secret --from-file=tls.key,tls.crt,ca.crt=tls.crt`,
		p.dir, keyspace, p.namespace))
	if err != nil {
		p.Fatalf("%v\n%s", err, out)
	}
}

// writeFirstUser gives the nodes a version, and writes the program that selects them. Tests share the cluster and the
// processors, so the namespace, the key of the label and the election timeout are the test's own.
func (p *project) writeFirstUser(version string) {
	p.Helper()
	p.kubectl("label nodes --all --overwrite " + p.namespace + "/kubelet-version=" + version)
	own := strings.NewReplacer("tidb-admin", p.namespace, "tidb-serverless", p.namespace,
		"serverless.tidbcloud.com", p.namespace, `"v1"`, version, "[etcd]", "[etcd, "+etcdset.LongElectionTimeout+"]")
	read := func(file string) string {
		text, err := os.ReadFile("testdata/first-user/" + file)
		must(p.T, err)
		return string(text)
	}
	for _, set := range []string{"etcd", "keyspace"} {
		objects, err := overlay.Parse([]byte(own.Replace(read(set + ".yaml"))))
		must(p.T, err)
		text, err := json.Marshal(objects)
		must(p.T, err)
		p.write(set+".json", string(text))
	}
	p.writeIndex(read("index.ts"))
}
