package trigger

import (
	"net/http"
	"path"

	"github.com/prometheus/client_golang/prometheus"
)

// syncRecorder notes when the API server last accepted a list or a watch. An informer renews its watch at least every
// ten minutes, also if nothing changes, so an older time means that its cache is behind.
type syncRecorder struct {
	http.RoundTripper
	lastSync *prometheus.GaugeVec
}

func (r syncRecorder) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := r.RoundTripper.RoundTrip(request)
	resource := path.Base(request.URL.Path)
	if err == nil && response.StatusCode == http.StatusOK && (resource == setsResource.Resource || resource == podsResource.Resource) {
		r.lastSync.WithLabelValues(resource).SetToCurrentTime()
	}
	return response, err
}
