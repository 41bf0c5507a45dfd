package script

import (
	"fmt"
	"maps"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"syscall"
	"testing"
	"time"
)

func BenchmarkGrowth(b *testing.B) {
	for _, name := range slices.Sorted(maps.Keys(shapes)) {
		for lines := 100; lines <= largestShape; lines *= 2 {
			b.Run(fmt.Sprint(name, "/", lines), func(b *testing.B) { measure(b, shapes[name](lines)) })
		}
	}
}

func BenchmarkCostly(b *testing.B) {
	scripts := costlyScripts()
	for _, name := range slices.Sorted(maps.Keys(scripts)) {
		b.Run(name, func(b *testing.B) { measure(b, scripts[name]) })
	}
}

// measure also reports the most memory that the Go runtime holds, with stacks and garbage.
func measure(b *testing.B, text string) {
	b.ReportAllocs()
	debug.FreeOSMemory()
	stop, peak := make(chan struct{}), make(chan uint64)
	go func() {
		samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
		var most uint64
		for tick := time.Tick(time.Millisecond); ; {
			metrics.Read(samples)
			most = max(most, samples[0].Value.Uint64()-samples[1].Value.Uint64())
			select {
			case <-tick:
			case <-stop:
				peak <- most
				return
			}
		}
	}()
	var work Work
	var used time.Duration
	for b.Loop() {
		before := processorTime()
		work = readScript(text).Work
		used += processorTime() - before
		b.StopTimer()
		runtime.GC() // the peak is that of one reading
		b.StartTimer()
	}
	close(stop)
	b.ReportMetric(used.Seconds()*1000/float64(b.N), "cpu-ms/op")
	b.ReportMetric(float64(<-peak)/(1<<20), "peak-MiB")
	b.ReportMetric(float64(work.Steps), "commands")
}

// processorTime depends less than a clock on what else the machine does.
func processorTime() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // fails only for wrong arguments
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
