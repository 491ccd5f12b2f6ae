package server

import (
	"time"

	"quorumlab/network/tcp"
)

// listenForScrapes opens the address that serves only /metrics, if the configuration has one.
func (s *server) listenForScrapes() error {
	if s.config.Listen.Metrics == "" {
		return nil
	}
	listener, err := s.listen("$.listen.metrics", httpAddress(s.config.Listen.Metrics), &s.closers)
	if err != nil {
		return err
	}
	options := s.config.Metrics
	s.metricsListener = tcp.LimitListener(tcp.ThrottleListener(listener), s.connectionLimits.Metrics)
	s.serveHTTP(withTLS(s.metricsListener, s.portTLSConfig(portMetrics, options.ClientAuth), options.Unified), s.admin.MetricsHandler())
	return nil
}

// observeFsync records in the metrics how long a batch of writes took to become durable.
func (s *server) observeFsync(took time.Duration) {
	s.admin.ObserveFsync(took)
	if s.port != nil {
		s.port.ObserveFsync(took)
	}
}
