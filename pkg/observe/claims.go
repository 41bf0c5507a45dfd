package observe

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/observe/claims"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

// claimReader is the part of JobReader that reads a claim. Without it, etcdroll acts as if it lacked the permission.
type claimReader interface {
	Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error)
}

// dependsOnClaims says that the decision deletes a pod, prepares that, or advises it. It was made without the claims, so
// it must be made again with them.
func (s *Observation) dependsOnClaims(d roll.Decision) bool {
	command := s.Record.Command
	if d.Write != nil {
		command = d.Write.Record.Command
	}
	rehearsalFindsClaim := s.Draft != nil && s.Draft.Failure != "" // and would take the blame for it
	acts := s.Probed && (d.Outcome == roll.Stepped || d.Effect.Kind == roll.DeletePod || rehearsalFindsClaim)
	advises := command != "" || d.Reason == rollout.ReasonDeleteNeeded
	switch {
	case s.Claims.Read != snapshot.Unknown, d.Step == rollout.StepLock: // a lock must never wait
		return false
	case s.Intent.Kind == roll.Evict:
		return acts
	case s.Paused && s.AwaitsPlacement():
		return true
	}
	blockedByThem := s.Status.Reason == rollout.ReasonClaimDeleted || s.Status.Reason == rollout.ReasonClaimsUnreadable
	return len(s.Outdated()) > 0 && (acts || advises || blockedByThem)
}

func (o *Observer) readClaims(ctx context.Context, s *Observation) (err error) {
	s.Claims.Read = snapshot.No
	if api, readsClaims := o.API.(claimReader); readsClaims {
		s.Claims, err = claims.Read(ctx, api.Claim, s.Object, s.PodObjects)
	}
	s.Claims.Denied = s.Claims.Read == snapshot.No && !s.forPerson
	return err
}
