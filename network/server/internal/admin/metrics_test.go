package admin_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"quorumlab/network/server/internal/admin"
	"quorumlab/network/server/internal/metric"
)

func TestConcurrentScrapesShareTheirWork(t *testing.T) {
	for _, handlerOf := range []func(*admin.Service) http.Handler{(*admin.Service).AdminHandler, (*admin.Service).MetricsHandler} {
		synctest.Test(t, func(t *testing.T) {
			var readings atomic.Int64
			finish := make(chan struct{})
			read := func() []metric.Metric {
				readings.Add(1)
				<-finish
				return nil
			}
			handler := handlerOf(admin.New(admin.Config{ID: 1, Log: slog.New(slog.DiscardHandler), ZooKeeperMetrics: read}))
			for range 100 {
				go handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/metrics", nil))
			}
			synctest.Wait()
			close(finish)
			synctest.Wait()
			if got := readings.Load(); got != 2 {
				t.Errorf("100 scrapes read the metrics %d times, want 2", got)
			}
		})
	}
}
