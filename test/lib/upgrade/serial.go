package upgrade

import (
	"context"
	"errors"
	"time"

	"github.com/etcdroll/etcdroll/test/e2e/writer"
)

// Felt is what a serial client has noticed.
type Felt struct {
	Writes, Failed int
	Slowest        float64 // seconds, also of a write that failed
}

// withoutWrites adds up the pauses that are Noticeable.
func withoutWrites(s writer.Stats) (sum time.Duration) {
	for _, p := range s.Pauses {
		if p.Took > Noticeable {
			sum += p.Took
		}
	}
	return sum
}

// withSerialClients adds a plain serial client and one with the manual's recipe to a measurement.
func (c *Cluster) withSerialClients(ctx context.Context, perSecond int, measure func() (Result, error)) (Result, error) {
	plain, err := writer.StartSerial(ctx, c.endpoints(), perSecond, writer.PlainPut)
	if err != nil {
		return Result{}, err
	}
	recipe, err := writer.StartSerial(ctx, c.endpoints(), perSecond, writer.RecipePut)
	if err != nil {
		return Result{}, errors.Join(err, plain.Stop(ctx))
	}
	r, err := measure()
	err = errors.Join(err, recipe.Stop(ctx), plain.Stop(ctx))
	r.Serial, r.Recipe = feltBy(plain, r.Began), feltBy(recipe, r.Began)
	r.WithoutWrites = max(r.WithoutWrites, withoutWrites(plain.Stats(r.Began)))
	return r, err
}

func feltBy(client *writer.Writer, from time.Time) (f Felt) {
	for _, w := range client.Writes(from) {
		f.Writes, f.Slowest = f.Writes+1, max(f.Slowest, w.Took.Round(time.Millisecond).Seconds())
		if w.Failed {
			f.Failed++
		}
	}
	return f
}

// MeasureLeaderMoves moves the leader once a second, with the call that etcdroll makes, while the serial clients write.
func (c *Cluster) MeasureLeaderMoves(ctx context.Context, moves, writesPerSecond int) (Result, error) {
	if err := c.WaitUntilAtRest(ctx); err != nil {
		return Result{}, err
	}
	return c.withSerialClients(ctx, writesPerSecond, func() (Result, error) {
		time.Sleep(warmUp)
		began := time.Now()
		for move := range moves {
			if err := c.set.MoveLeader(ctx, (move+1)%Members); err != nil {
				return Result{}, err
			}
			time.Sleep(time.Second)
		}
		return Result{Began: began, Took: time.Since(began)}, nil
	})
}
