package probe

import (
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/etcd"
)

func TestRealDisarmEndsOnlyTheAlarmNoSpace(t *testing.T) {
	c := startCluster(t, threeTimes(etcdBinary(t, "v3.6")), nil, "--bcrypt-cost", "4")
	member := c.waitUntilHealthy(t, etcd.Credentials{}).Members[1].ID
	maintenance := pb.NewMaintenanceClient(c.newAdminClient(t, etcd.Credentials{}).conn)
	for _, kind := range []pb.AlarmType{pb.AlarmType_NOSPACE, pb.AlarmType_CORRUPT} {
		_, err := maintenance.Alarm(t.Context(), &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: uint64(member), Alarm: kind})
		mustSucceed(t, err)
	}
	c.enableAuth(t)
	if err := newPatientProber().DisarmNoSpace(t.Context(), c.endpoints[2], opsUser, member); !says(err, "permission denied") {
		t.Errorf("a user without the role root gets %v", err)
	}
	for range 2 { // the second time, the alarm is gone already
		mustSucceed(t, newPatientProber().DisarmNoSpace(t.Context(), c.endpoints[2], rootUser, member))
	}
	namesNone := &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE}
	mustSucceed(t, newPatientProber().Administer(t.Context(), c.endpoints[2], rootUser, namesNone))
	if alarms := c.probe(t, rootUser).Alarms; len(alarms) != 1 || alarms[0].Kind != snapshot.AlarmCorrupt {
		t.Errorf("the alarms are %v, want only CORRUPT", alarms)
	}
}
