package safetext

import "testing"

func TestTheFilterKeepsNamesAndPaths(t *testing.T) {
	for _, text := range []string{
		"open /token/jwt-token.pem: permission denied",
		`secret "etcd-password" not found`,
		`MountVolume.SetUp failed for volume "token" : secret "etcd-jwt-token2" not found`,
		"couldn't find key password in Secret db/x",
		"couldn't find key etcd-root-password in Secret db/etcd-1",
		"auth: invalid auth options",
		"discovery failed: auth: invalid auth options\n",
		"--auth-token=jwt,priv-key=/token/key.pem",
		"--auth-token jwt,pub-key=jwt.pub,priv-key=key.pem,sign-method=RS256,ttl=10m --auth-token-ttl=300",
		"etcdserver: authentication failed, invalid user ID or password",
		"failed to fetch anonymous token: unexpected status: 401 Unauthorized",
		"failed to get token: x509: certificate signed by unknown authority",
		`failed to fetch oauth token: Post "https://auth.example/token": EOF`,
		"invalid bearer token, and the token has expired",
		"cat: /run/secrets/password: No such file or directory",
		"--key-file=/etc/Secrets/TLS/tls.key --client-cert-auth=true --key /certs/client.key --peer-client-cert-auth --name a",
		"ALLOW_EMPTY_PASSWORD=yes ETCD_ROOT_PASSWORD_FILE=/run/Password",
		`etcdctl --user root:$PASSWORD --password "${ROOT_PASSWORD}" --user=root:$(PASSWORD) --user root`,
		"failed to sync secret: etcd-tls1",
		"--auth-token is invalid, and --client-cert-auth requires a CA",
		"chown root:root /data",
		"--initial-cluster=token-etcd-0=https://token-etcd-0.db:2380,token-etcd-1=https://token-etcd-1.db:2380",
		"docker-pullable://etcd@sha256:0a1b and https://registry:5000/etcd@sha256:0a1b",
		"0/3 nodes are available: 1 node(s) had untolerated taint {key: value}, 2 + 1 others",
		`HTTP probe failed: {"health":"false","reason":"RAFT NO LEADER"}`,
		"panic: freepages: failed\n\ngoroutine 1 [running]:\n\t/go/bbolt/db.go:1 +0x1d\n",
	} {
		if got := Foreign(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestTheFilterDropsTracesAndFields(t *testing.T) {
	const entry = `{"level":"warn","ts":"now","msg":"it failed","key":"/a","nested":{"error":"no"},"error":"the \"cause\""}`
	for text, want := range map[string]string{
		"+ login me pw\n++ cat x\nError: no\n":                    "Error: no\n",
		"Readiness probe failed: + login me pw\nError: no":        "Readiness probe failed:\nError: no",
		"+ echo 'one\ntwo' three\nError: can't":                   "Error: can't",
		"+(run.sh:3): login pw\nno":                               "no",
		`{ "msg": "slow", "key": "/a" }`:                          "slow",
		`{"caller":"a.go:1","message":"no bucket","key":"/a"}`:    "no bucket",
		`{"msg":"unknown","environment-variable":"ETCD_A=pw"}`:    "unknown: ETCD_A",
		`W | request "key:\"/a\" " is slow`:                       `W | request "key:\"(hidden)\" " is slow`,
		"+ echo can't\nError: can't go":                           "Error: can't go",
		`hook failed, message: "+ login me pw\nError: no\n"`:      `hook failed, message: "Error: no\n"`,
		"\x1b[38;5;1mERROR\x1b[0m ==> no":                         "ERROR ==> no",
		entry:                                                     `it failed: the "cause"`,
		"probe failed: " + entry + " and more\nnext":              "probe failed: it failed: the \"cause\" and more\nnext",
		`{"level":"warn","msg":"slow","request":"key:\"/a`:        "slow",
		`{"level":"warn","msg":"slow","error":"cut of`:            "slow: cut of",
		`ey:\"/a\"","size":3,"error":"late"}` + "\nnext":          "late\nnext",
		`said "{\"msg\":\"slow\",\"key\":\"/a\"}"`:                `said "slow"`,
		"2027-01-01T00:00:00Z\twarn\tx/y.go:1\tslow":              "slow",
		"1.7e9\twarn\tx.go:1\tslow\t{\"a\": 1, \"error\": \"e\"}": "slow: e",
	} {
		if got := Foreign(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

func TestTheFilterMasksOnlyTheValue(t *testing.T) {
	for text, want := range map[string]string{
		"etcdctl --user root:pw get a":             "etcdctl --user root:(hidden) get a",
		`etcdctl --user="me:p w" get`:              `etcdctl --user="me:(hidden)" get`,
		"command 'etcdctl --password pw' can't":    "command 'etcdctl --password (hidden)' can't",
		`["x","--password","pw","get"]`:            `["x","--password",(hidden),"get"]`,
		"x --password \\\n  pw \\\n  get":          "x --password \\\n  (hidden) \\\n  get",
		"ETCDCTL_USER=me:pw ROOT_PASSWORD='p w' x": "ETCDCTL_USER=me:(hidden) ROOT_PASSWORD=(hidden) x",
		"Get https://me:p@w@host/a: EOF":           "Get https://me:(hidden)@host/a: EOF",
		"Authorization: Bearer abc":                "Authorization: Bearer (hidden)",
		"auth: invalid auth token: abcDEF.12":      "auth: invalid auth token: (hidden)",
		"bad eyJhbGci.eyJzdWIi.c2ln here":          "bad (hidden) here",
		"password: swordfish\nname: a":             "password: (hidden)\nname: a",
		`{"name":"me","password":"pw"}`:            `{"name":"me","password":(hidden)}`,
	} {
		if got := Foreign(text); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}
