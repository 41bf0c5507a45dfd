package etcdset

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// UpdatePeerURLs does what etcdctl member update does, for one member after the other.
func (s *Set) UpdatePeerURLs(ctx context.Context, urlOf func(member string) string) error {
	endpoints, err := s.Endpoints(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	_, err = withClient(s.Access, endpoints[0], func(c *clientv3.Client) (*clientv3.MemberListResponse, error) {
		list, err := c.MemberList(ctx)
		for i := 0; err == nil && i < len(list.Members); i++ {
			_, err = c.MemberUpdate(ctx, list.Members[i].ID, []string{urlOf(list.Members[i].Name)})
		}
		return list, err
	})
	return err
}
