package apiserver

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestRequestsForJobsHaveTheRightPathAndOptions(t *testing.T) {
	server, client := startFake(t, respondWith(struct{}{}))
	ctx, job := t.Context(), &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "j"}}
	errorOf := func(_ any, err error) error { return err }
	if err := errors.Join(
		errorOf(client.Node(ctx, "n")), errorOf(client.Volume(ctx, "v")), errorOf(client.Claim(ctx, "db", "c")),
		errorOf(client.CronJob(ctx, "db", "c")), errorOf(client.Job(ctx, "db", "j")), errorOf(client.ListPods(ctx, "db", "a=b")),
		client.TryCreateJob(ctx, job), client.CreateJob(ctx, job), client.DeleteJob(ctx, "db", "j", "uid-j"),
	); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range server.requests {
		got = append(got, r.Method+" "+r.URL.String())
	}
	want := []string{
		"GET /api/v1/nodes/n", "GET /api/v1/persistentvolumes/v", "GET /api/v1/namespaces/db/persistentvolumeclaims/c",
		"GET /apis/batch/v1/namespaces/db/cronjobs/c", "GET /apis/batch/v1/namespaces/db/jobs/j", "GET /api/v1/namespaces/db/pods?labelSelector=a%3Db",
		"POST /apis/batch/v1/namespaces/db/jobs?dryRun=All&fieldManager=etcdroll", "POST /apis/batch/v1/namespaces/db/jobs?fieldManager=etcdroll",
		"DELETE /apis/batch/v1/namespaces/db/jobs/j",
	}
	if !slices.Equal(got, want) {
		t.Errorf("requests %q", got)
	}
	if options := server.bodies[len(server.bodies)-1]; !strings.Contains(options, `"uid":"uid-j"`) || !strings.Contains(options, "Background") {
		t.Errorf("options of the deletion: %s", options)
	}
}

// A retry could arrive after CallWindow.
func TestTheCreationOfAJobIsNotRetried(t *testing.T) {
	server, client := startFake(t, failWith(http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests, "0"))
	err := client.CreateJob(t.Context(), &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "db", Name: "j"}})
	if err == nil || len(server.requests) != 1 {
		t.Errorf("%d requests, error %v", len(server.requests), err)
	}
}
