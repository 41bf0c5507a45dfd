package safetext

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// Each has a place for a credential.
var leaks = []string{
	"etcdctl --user root:%s get", "etcdctl --user=me:%s get", `etcdctl --user "me:%s" get`, "curl -u me:%s x",
	"etcdctl --password %s get", "etcdctl --password='a %s' get", "etcdctl user add me:%s", "--new-user-password=%s",
	"echo %s | etcdctl user add me", "ETCDCTL_USER=me:%s", "ETCD_ROOT_PASSWORD=%s", `export API_TOKEN="%s"`,
	"AWS_SECRET_ACCESS_KEY=a/%s", "PASSWORD=$(printf %s)", "${PASSWORD:-%s}", "https://me:%s@host/path",
	"https://host/?a=b&token=%s", "Authorization: Bearer %s", "password: %s", `{"password": "%s"}`,
	"eyJhbGciOi.eyJzdWIi%s.c2ln", "-----BEGIN EC PRIVATE KEY-----\n%s\n-----END EC PRIVATE KEY-----",
	"\n+ login %s\n", "failed: ++ login %s\n", "\n\x1b[1m+ login %s\x1b[0m\n",
	`{"level":"warn","msg":"slow","request":"key:%s"}`, `{"level":"warn","msg":"bad","error":"--password %s"}`,
	"\n2027-01-01T00:00:00Z\twarn\ta.go:1\tslow\t{\"token\": \"%s\"}\n",
}

// Each has a place for a name, which is evidence.
var witnesses = []string{
	"open /token/%s.pem: permission denied", `secret "%s" not found`, "couldn't find key password in Secret db/%s",
	"--key-file=/secrets/%s", `{"level":"error","msg":"failed to read the token","error":"no file %s"}`, "%s",
}

func TestNoCredentialPassesAndEachNameDoes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	word := func(first string) string { return first + strconv.FormatUint(random.Uint64(), 36) }
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	for range 400 {
		var text string
		var secrets, names []string
		for range 1 + random.IntN(4) {
			secret, name := word(pick("s1", "S1!", "1s+")), word("n")
			leak := pick(leaks...)
			if strings.HasPrefix(leak, "eyJ") {
				secret = word("s1")
			}
			text += pick("", "probe failed: ", "  ") + strings.Replace(leak, "%s", secret, 1) + pick("\n", "\r\n", " \n") +
				strings.Replace(pick(witnesses...), "%s", name, 1) + "\n"
			secrets, names = append(secrets, secret), append(names, name)
		}
		if isQuoted := random.IntN(4) == 0; isQuoted {
			text = "hook failed, message: " + strconv.Quote(text)
		}
		got := Foreign(text)
		for i := range secrets {
			if strings.Contains(got, secrets[i][3:]) || !strings.Contains(got, names[i]) {
				t.Fatalf("%q\nbecame\n%q\nwant %s, and not %s", text, got, names[i], secrets[i])
			}
		}
	}
}

func FuzzTheFilterAddsNoLine(f *testing.F) {
	for _, text := range append(leaks, witnesses...) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := Foreign(text); strings.Count(got, "\n") > strings.Count(text, "\n") {
			t.Errorf("%q became %q", text, got)
		}
	})
}
