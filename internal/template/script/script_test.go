package script

import (
	"strings"
	"testing"
)

// host is a fake pod, etcd-1 of a StatefulSet with three pods. In it, the tests simulate scripts.
func host() Host {
	return Host{
		Name: "etcd-1", Domain: "etcd.db.svc.cluster.local",
		Env: map[string]string{"HOSTNAME": "etcd-1", "SIZE": "3", "TLS": "true", "POD_IP": UnknownValue("POD_IP")},
		File: func(name string) (string, bool) {
			switch name {
			case "/scripts/start.sh":
				return "#!/bin/bash\nset -e\nexec etcd --name=from-a-file \"$@\"\n", true
			case "/scripts/beside.sh": // starts a script in its own directory, as some images do
				return `. "$(cd "$(dirname "$0")"; pwd)/start.sh"`, true
			case "/tls/tls.crt":
				return UnknownValue(name), true
			}
			return "", false
		},
	}
}

// calls returns the programs that the command line starts.
func calls(line ...string) []Call {
	list := readUncached(host(), line).Calls
	return list
}

// started returns the arguments of the member that the command line starts.
func started(line ...string) string {
	found := "no etcd"
	for _, c := range calls(line...) {
		if arguments, ok := c.EtcdArguments(); ok {
			found = strings.Join(arguments, " ")
		}
	}
	return found
}

// want has the arguments that etcd receives. start.sh starts etcd with --name=from-a-file.
func TestEtcdIsFoundBehindOtherPrograms(t *testing.T) {
	for _, c := range []struct {
		line []string
		want string
	}{
		{[]string{"etcd", "--name=x"}, "--name=x"},
		{[]string{"/usr/local/bin/etcd"}, ""},
		{[]string{"tini", "--", "etcd", "--name", "x"}, "--name x"},
		{[]string{"/usr/bin/dumb-init", "/bin/sh", "-c", "exec etcd --name=x"}, "--name=x"},
		{[]string{"env", "ETCD_NAME=x", "etcd", "--data-dir=/d"}, "--data-dir=/d"},
		{[]string{"timeout", "10", "etcd", "--name=x"}, "--name=x"},
		{[]string{"bash", "-euo", "pipefail", "-c", "etcd --name=x"}, "--name=x"},
		{[]string{"su", "etcd", "-s", "/bin/sh", "-c", "etcd --name=x"}, "--name=x"},
		{[]string{"/scripts/start.sh", "--data-dir=/d"}, "--name=from-a-file --data-dir=/d"},
		{[]string{"/bin/bash", "-e", "/scripts/start.sh"}, "--name=from-a-file"},
		{[]string{"/entrypoint", "etcd", "--name=x"}, "--name=x"},

		{[]string{"/backup", "--every=1h", "/var/lib/etcd"}, "no etcd"},
		{[]string{"/backup", "--name=x", "--dir", "etcd", "--name=y"}, "no etcd"},
		{[]string{"etcd", "grpc-proxy", "start"}, "no etcd"},
		{[]string{"etcd", "--version"}, "no etcd"},
		{[]string{"etcdctl", "get", "etcd"}, "no etcd"},
		{[]string{"sh", "-c", "cp /usr/local/bin/etcd /shared/; pgrep etcd; echo starting etcd --name=x"}, "no etcd"},
	} {
		if got := started(c.line...); got != c.want {
			t.Errorf("%q starts %q, want %q", c.line, got, c.want)
		}
	}
}

// want has the arguments with which the script starts etcd. $(POD_IP) in it stands for a value that
// etcdroll cannot know. SIZE is 3, and start.sh starts etcd with --name=from-a-file.
func TestScriptsAreFollowedAsAShellRunsThem(t *testing.T) {
	for name, c := range map[string]struct{ script, want string }{
		"the last argument is the data directory": {`exec etcd --name=$(hostname) --data-dir=/var/lib/etcd`, "--name=etcd-1 --data-dir=/var/lib/etcd"},
		"lines, quotes and comments":              {"# etcd --name=old\nexec etcd \\\n  --name \"${HOSTNAME}\" \\\n  --data-dir='/d'", "--name etcd-1 --data-dir=/d"},
		"default value":                           {`exec etcd --data-dir=${DATA:-/d} --name=${HOSTNAME##*-}`, "--data-dir=/d --name=1"},
		"IP address of the pod":                   {`exec etcd --listen-client-urls=http://${POD_IP}:2379`, "--listen-client-urls=http://$(POD_IP):2379"},
		"output of a program":                     {`IP=$(hostname -i); exec etcd --listen-client-urls=http://$IP:2379`, "--listen-client-urls=http://$(hostname):2379"},
		"flags in a variable":                     {`FLAGS="--name=x --data-dir=/d"; exec etcd $FLAGS`, "--name=x --data-dir=/d"},
		"a loop that joins names": {`for i in $(seq 0 $((SIZE - 1))); do ALL="${ALL}${ALL:+,}etcd-$i"; done
			exec etcd --initial-cluster=$ALL`, "--initial-cluster=etcd-0,etcd-1,etcd-2"},
		"a loop that counts":            {`i=0; while [ $i -lt $SIZE ]; do ALL=$ALL$i; i=$((i+1)); done; etcd --name=$ALL`, "--name=012"},
		"a function":                    {`run() { exec etcd --name="$1"; }; run x`, "--name=x"},
		"output of a function":          {`peers() { echo a,b; }; exec etcd --initial-cluster $(peers)`, "--initial-cluster a,b"},
		"in the current directory":      {`cd /scripts && ./start.sh`, "--name=from-a-file"},
		"next to the script":            {`/scripts/beside.sh`, "--name=from-a-file"},
		"behind a pipe":                 {`etcd --name=x 2>&1 | tee /log`, "--name=x"},
		"after waiting":                 {`until ping etcd-0; do sleep 1; done; while true; do ping x && break; done; exec etcd --name=x`, "--name=x"},
		"an earlier etcd for the setup": {`etcd --name=setup & etcdctl auth enable; kill $!; exec etcd --name=x`, "--name=x"},
		"a script that it extends":      {`echo "FLAGS=--name=x" > /env; echo "exec etcd \$FLAGS" | tee -a /env; . /env`, "--name=x"},
		"a script that it writes": {`cat > /run.sh <<EOF
exec etcd --name=$HOSTNAME
EOF
sh /run.sh`, "--name=etcd-1"},
		"set in one case only": {`if ping x; then DIR=/d; fi; exec etcd --data-dir=$DIR`, "--data-dir=$(DIR)"},
		"no shell script":      {`if then`, "no etcd"},
	} {
		if got := started("/bin/sh", "-ec", c.script); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// Each script has two etcd commands. In the pod of this test, TLS is "true" and SIZE is "3".
func TestTheEtcdCommandForTheNormalCaseCounts(t *testing.T) {
	for name, c := range map[string]struct{ script, want string }{
		"a variable decides":         {`if [ "$TLS" = "true" ]; then exec etcd --name=tls; else exec etcd --name=plain; fi`, "--name=tls"},
		"! before [ with -eq":        {`if ! [ $TLS -eq true ]; then exec etcd --name=plain; else exec etcd --name=tls; fi`, "--name=tls"},
		"! in [ before -eq":          {`if [ ! $TLS -eq true ]; then exec etcd --name=plain; else exec etcd --name=tls; fi`, "--name=tls"},
		"texts compared as numbers":  {`if [ $TLS -eq "true" ]; then exec etcd --name=tls; else exec etcd --name=plain; fi`, "--name=tls"}, // most shells report an error for -eq, but the author meant =
		"a variable that is not set": {`if [[ -n "$PROXY" ]]; then exec etcd --name=proxy; fi; exec etcd --name=x`, "--name=x"},
		"a case for additional pods": {`if [ "${HOSTNAME##*-}" -ge ${SIZE} ]; then exec etcd --name=joins; fi; exec etcd --name=x`, "--name=x"},
		"the same by a pattern":      {`[[ $(hostname) =~ -([0-9]+)$ ]] || exit 1; [ ${BASH_REMATCH[1]} -lt $SIZE ] && exec etcd --name=x; exec etcd --name=joins`, "--name=x"},
		"a certificate is mounted":   {`test -f /tls/tls.crt && exec etcd --name=tls; exec etcd --name=plain`, "--name=tls"},
		"an unknown condition":       {`if etcdctl member list; then exec etcd --name=rejoin; fi; exec etcd --name=x`, "--name=x"},
		"case":                       {`case "$TLS" in yes|true) exec etcd --name=tls;; *) exec etcd --name=plain;; esac`, "--name=tls"},
	} {
		if got := started("sh", "-c", c.script); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// "$(ETCD_DATA_DIR)" means that etcdroll cannot know the value.
func TestAProgramSeesOnlyExportedVariables(t *testing.T) {
	for script, want := range map[string]string{
		`ETCD_DATA_DIR=/d; exec etcd`:                                 "",
		`export ETCD_DATA_DIR=/d; exec etcd`:                          "/d",
		`ETCD_DATA_DIR=/d; export ETCD_DATA_DIR; exec etcd`:           "/d",
		`ETCD_DATA_DIR=/d exec etcd`:                                  "/d",
		`env ETCD_DATA_DIR=/d etcd`:                                   "/d",
		`declare -x ETCD_DATA_DIR=/d; etcd`:                           "/d",
		`set -a; ETCD_DATA_DIR=/d; exec etcd`:                         "/d",
		`set -ea; ETCD_DATA_DIR=/d; set +a; exec etcd`:                "/d",
		`ETCD_DATA_DIR=/d; sh -c etcd`:                                "",
		`HOSTNAME=/d; ETCD_DATA_DIR=$HOSTNAME; exec etcd`:             "", // HOSTNAME is exported, but ETCD_DATA_DIR is not
		`if a; then export ETCD_DATA_DIR=/d; fi; exec etcd`:           "$(ETCD_DATA_DIR)",
		`ETCD_DATA_DIR=/d; if a; then export ETCD_DATA_DIR; fi; etcd`: "$(ETCD_DATA_DIR)",
	} {
		list := calls("bash", "-c", script)
		if got := list[len(list)-1].Env["ETCD_DATA_DIR"]; got != want {
			t.Errorf("%s: etcd sees %q, want %q", script, got, want)
		}
	}
}

// If --data-dir is a relative path, etcdroll needs the directory in which etcd starts. "$(cd)" means that
// etcdroll cannot know it.
func TestEtcdStartsInTheDirectoryOfTheScript(t *testing.T) {
	for script, want := range map[string]string{
		`etcd`:                         "",
		`cd /d; etcd`:                  "/d",
		`cd /d && cd e; exec etcd`:     "/d/e",
		`(cd /d; ls); etcd`:            "",
		`cd; etcd`:                     "$(cd)",
		`if a; then cd /d; fi; etcd`:   "$(cd)",
		`cd "$(readlink x)" && etcd`:   "$(readlink)",
		`cd "$(dirname /d/x)" && etcd`: "/d",
	} {
		list := calls("bash", "-c", script)
		if got := list[len(list)-1].Dir; got != want {
			t.Errorf("%s: etcd starts in %q, want %q", script, got, want)
		}
	}
}

// The script writes the file /c, and may then change it with another program.
func TestAFileThatAnotherProgramEditsIsNotKnown(t *testing.T) {
	for edit, known := range map[string]bool{
		`grep data /c`:          true,
		`sed s/d/e/ /c`:         true,
		`sed -i s/d/e/ /c`:      false,
		`sed -i.old s/d/e/ /c`:  false,
		`sed -E -i s/d/e/ /c`:   false,
		`perl -pi -e s/d/e/ /c`: false,
	} {
		list := calls("sh", "-c", "echo data-dir: /d > /c; "+edit+"; etcd --config-file=/c")
		if text := list[len(list)-1].Files["/c"]; IsUnknown(text) == known {
			t.Errorf("%s: the file has %q", edit, text)
		}
	}
}

// The script makes the configuration file /d from the template /c, which contains "name: x".
func TestAConfigurationFileMayComeFromATemplate(t *testing.T) {
	for script, want := range map[string]string{
		`cp /c /d; sed -i "s#^name:.*#name: $HOSTNAME#g" /d`: "name: etcd-1\n",
		`cp /c /d; sed -i 's/\(name: \)x/\1y/' /d`:           "name: y\n",
		`sed -E 's/(name|id): x/& y/' /c > /d`:               "name: x y\n",
		`sed 's/n/m/;s/x/y/' /c > /d`:                        UnknownValue("sed"), // etcdroll imitates only a single s/old/new/
		`cp /c /d; sed -i /name/d /d`:                        UnknownValue("/d"),
	} {
		list := calls("sh", "-c", "echo name: x > /c; "+script+"; etcd --config-file=/d")
		if got := list[len(list)-1].Files["/d"]; got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

// The scripts run in the pod etcd-1, and the variable SIZE is 3. want says whether the
// script may remove the member from its cluster.
func TestEveryPossibleRemovalOfTheMemberIsFound(t *testing.T) {
	for script, want := range map[string]bool{
		`etcdctl --endpoints x member  remove $(cat /id)`:                                   true,
		`id() { etcdctl member list | grep x; }; ETCDCTL_API=3 etcdctl member remove $(id)`: true,
		`if etcdctl endpoint health; then etcdctl member remove 1; fi`:                      true,
		`[ ${HOSTNAME##*-} -lt $SIZE ] && etcdctl member remove 1`:                          true,
		`curl -X DELETE http://etcd:2379/v2/members/$ID`:                                    true,
		`grpcurl -d '{}' etcd:2379 etcdserverpb.Cluster/MemberRemove`:                       true,
		`if [ $TLS -eq "true" ]; then sleep 1; else etcdctl member remove 1; fi`:            true, // the shell reports an error for -eq, so it runs the else branch
		`if [ "${HOSTNAME##*-}" -ge $SIZE ]; then etcdctl member remove 1; fi`:              false,
		`etcdctl member list; echo no member remove here; etcdctl move-leader 1; sleep 5`:   false,
	} {
		got := false
		for _, c := range calls("sh", "-c", script) {
			got = got || c.RemovesMember()
		}
		if got != want {
			t.Errorf("%s: got %t", script, got)
		}
	}
}

// A preStop hook may call a program that etcdroll cannot read, and that may remove the member. The message
// to the user names this program. The last hook calls only ordinary programs, so there is nothing to name.
func TestAnUnreadableScriptIsNamed(t *testing.T) {
	for want, line := range map[string][]string{
		"/opt/bitnami/scripts/etcd/prestop.sh": {"/opt/bitnami/scripts/etcd/prestop.sh"},
		"/pre-stop.sh":                         {"/bin/bash", "-eu", "/pre-stop.sh"},
		"/hooks/leave":                         {"/hooks/leave", "now"},
		"/usr/local/bin/pre-stop":              {"sh", "-c", "/usr/local/bin/pre-stop"},
		"python3":                              {"python3", "-c", "leave()"},
		"/etc/default/etcd":                    {"sh", "-c", ". /etc/default/etcd"},
		"":                                     {"/bin/sh", "-c", "sleep 5; /usr/local/bin/etcdctl move-leader x; etcdctl snapshot save /data/pre-stop.db"},
	} {
		got := ""
		for _, c := range calls(line...) {
			got += c.UnreadProgram()
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func readUncached(h Host, line []string) Result {
	result, _ := simulate(h, line, Limits())
	return result
}
