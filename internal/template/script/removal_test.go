package script

import (
	"strings"
	"testing"
)

// A preStop script that removes the member from its cluster makes each restart dangerous. So a script counts as a
// removal unless etcdroll is sure that it is none. etcdroll does not know the value of SECRET.
func TestAScriptThatMayRemoveTheMemberIsNotOverlooked(t *testing.T) {
	const remove = "\netcdctl member remove $ID"
	for name, script := range map[string]string{
		"an unknown value decides whether the script ends early":       `if [ -n "$SECRET" ]; then KEEP=1; fi; [ -n "$KEEP" ] && exit 0` + remove,
		"the removal comes after more than 5000 commands":              strings.Repeat(":\n", 5000) + remove,
		"the id of the member is not known":                            `etcdctl member remove ${MEMBER_ID:?}`,
		"the id is calculated from an unknown value":                   `etcdctl member remove $((16#$SECRET))`,
		"an unknown file decides whether the script ends early":        `ID=$(</data/id); [ -z "$ID" ] && exit 0` + remove,
		"the command is in an array":                                   `CMD=(etcdctl member remove "$ID"); "${CMD[@]}"`,
		"the script looks for the program etcd, but does not start it": `command -v etcd >/dev/null || exit 1` + remove,
		"etcd is only the name of a user":                              `gosu etcd mkdir -p /x` + remove,
		"the removal may be in a file of the image":                    `. /opt/lib.sh; leave_cluster`,
		"a return ends only the file that source reads":                `echo 'return 0' >/lib; . /lib` + remove,
		"source reads a file with unknown syntax":                      `echo 'if (' >/lib; . /lib`,
		"eval runs a file of the image":                                `eval "$(cat /opt/leave)"`,
		"the command is an unknown value":                              `$SECRET`,
		"a shell runs its input":                                       `cat /opt/leave | sh`,
		"an exit ends only one side of a pipe":                         `exit 0 | cat` + remove,
		"the removal is in a process substitution":                     `cat <(etcdctl member remove $ID)`,
		"curl asks another program":                                    `curl http://localhost:8080/leave`,
		"curl removes the member":                                      `curl -XDELETE http://localhost:2379/v2/members/$ID`,
	} {
		found := false
		calls := readUncached(Host{Name: "etcd-0", Env: map[string]string{"SECRET": UnknownValue("SECRET")}}, []string{"bash", "-c", script}).Calls
		for _, c := range calls {
			found = found || c.RemovesMember() || c.UnreadProgram() != ""
		}
		if !found {
			t.Errorf("%s: no removal found", name)
		}
	}
}

func TestADirectoryNamedEtcdIsNoProgramBehindAWrapper(t *testing.T) {
	found := calls("sudo", "rm", "-rf", "/var/lib/etcd")
	if len(found) != 1 || strings.Join(found[0].DeletedPaths(), " ") != "/var/lib/etcd" {
		t.Errorf("%+v", found)
	}
}
