package upgrade

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// QuotaBelowSize is a flag with which a member that holds a megabyte raises the alarm NOSPACE.
const QuotaBelowSize = "--quota-backend-bytes=500000"

// Disarm does what etcdctl alarm disarm does, and says whether there was an alarm.
func (c *Cluster) Disarm(ctx context.Context) (bool, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: c.endpoints(), Logger: zap.NewNop()})
	if err != nil {
		return false, err
	}
	defer func() { _ = client.Close() }()
	disarmed, err := client.AlarmDisarm(ctx, &clientv3.AlarmMember{})
	return err == nil && len(disarmed.Alarms) > 0, err
}
