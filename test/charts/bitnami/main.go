// Command bitnami imitates the scripts in bitnami's image of etcd. It has none of their
// code. It does what matters for a rollout: each script overwrites ETCD_DATA_DIR, the entry point
// runs its arguments, run.sh turns authentication on, healthcheck.sh needs a quorum, and prestop.sh
// removes the member from the cluster. At the next start, run.sh adds the member again.
package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

func main() {
	if err := run(filepath.Base(os.Args[0])); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run does what the script with this name does in bitnami's image. Any other name is run.sh.
// That enables authentication in the background, because that is possible only after etcd has started.
func run(name string) error {
	if err := os.Setenv("ETCD_DATA_DIR", "/bitnami/etcd/data"); err != nil {
		return err
	}
	password, err := rootPassword()
	if err != nil {
		return err
	}
	switch name {
	case "entrypoint.sh":
		return become(os.Args[1:]...)
	case "healthcheck.sh":
		return healthy(password)
	case "prestop.sh":
		return removeMember()
	case "enable-auth":
		for enableAuth(password) != nil {
			time.Sleep(time.Second)
		}
		return nil
	}
	if password != "" {
		if err := (&exec.Cmd{Path: "/proc/self/exe", Args: []string{"enable-auth"}}).Start(); err != nil {
			return err
		}
	}
	if err := addMemberAgain(); err != nil {
		return err
	}
	return become(append([]string{"etcd"}, os.Args[1:]...)...)
}

// become replaces this process by the command, as exec does in a shell.
func become(command ...string) error {
	if len(command) == 0 {
		return nil
	}
	program, err := exec.LookPath(command[0])
	if err != nil {
		return err
	}
	return syscall.Exec(program, command, os.Environ())
}

func rootPassword() (string, error) {
	file := os.Getenv("ETCD_ROOT_PASSWORD_FILE")
	if file == "" {
		return "", nil
	}
	text, err := os.ReadFile(file)
	return string(text), err
}

// local is the address of the member in this container.
const local = "http://127.0.0.1:2379"

// connect returns a client. With the setting useAutoTLS, etcd makes its certificate itself, so no client can verify it.
func connect(user, password string, endpoints ...string) (*clientv3.Client, error) {
	c := clientv3.Config{Endpoints: endpoints, DialTimeout: 2 * time.Second, Username: user, Password: password, Logger: zap.NewNop()}
	if strings.HasPrefix(os.Getenv("ETCD_LISTEN_CLIENT_URLS"), "https:") {
		c.Endpoints[0] = strings.Replace(local, "http", "https", 1)
		c.TLS = &tls.Config{InsecureSkipVerify: true}
	}
	return clientv3.New(c)
}

// healthy does the same as `etcdctl endpoint health`.
func healthy(password string) error {
	user := "root"
	if password == "" {
		user = ""
	}
	c, err := connect(user, password, local)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Second)
	defer cancel()
	_, err = c.Get(ctx, "health")
	return err
}

// enableAuth creates the user root with this password, and turns authentication on. Every
// member calls it at each start. It changes something only at the first call.
func enableAuth(password string) error {
	c, err := connect("", "", local)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Second)
	defer cancel()
	_, addErr := c.UserAdd(ctx, "root", password)
	_, grantErr := c.UserGrantRole(ctx, "root", "root")
	_, enableErr := c.AuthEnable(ctx)
	if errors.Is(enableErr, rpctypes.ErrUserEmpty) { // authentication is on already
		return nil
	}
	return cmp.Or(enableErr, grantErr, addErr)
}

// removedFile exists after the member was removed from the cluster.
const removedFile = "/bitnami/etcd/removed"

// removeMember removes the member from the cluster before its container stops. This is why etcdroll
// refuses such StatefulSets.
func removeMember() error {
	c, err := connect("", "", local)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Second)
	defer cancel()
	status, err := c.Status(ctx, local)
	if err != nil {
		return err
	}
	if err := os.WriteFile(removedFile, nil, 0o644); err != nil {
		return err
	}
	_, err = c.MemberRemove(ctx, status.Header.MemberId)
	return err
}

// addMemberAgain adds a member that was removed, and deletes its old data. It asks the other members to
// do that, because this one has not started yet.
func addMemberAgain() error {
	if _, err := os.Stat(removedFile); err != nil {
		return nil
	}
	var others []string
	for member := range strings.SplitSeq(os.Getenv("ETCD_INITIAL_CLUSTER"), ",") {
		if name, url, _ := strings.Cut(member, "="); name != os.Getenv("ETCD_NAME") {
			others = append(others, strings.Replace(url, ":2380", ":2379", 1))
		}
	}
	c, err := connect("", "", others...)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if _, err := c.MemberAdd(ctx, []string{os.Getenv("ETCD_INITIAL_ADVERTISE_PEER_URLS")}); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(os.Getenv("ETCD_DATA_DIR")), os.Remove(removedFile), os.Setenv("ETCD_INITIAL_CLUSTER_STATE", "existing"))
}
