package nodeconfig

import (
	"cmp"
	"net"
)

// The classes of ZooKeeper's metrics providers.
const (
	defaultProvider    = "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider"
	nullProvider       = "org.apache.zookeeper.metrics.impl.NullMetricsProvider"
	prometheusProvider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"
)

// readMetricsProvider reads the address at which Prometheus scrapes the server. As in ZooKeeper, only
// the class opens that port: charts write metricsProvider.httpPort even if metrics are turned off.
func (p *zooCfgParser) readMetricsProvider() {
	const key = "metricsProvider.className"
	switch class := p.text(key, "listen.metrics"); class {
	case "", defaultProvider, nullProvider:
	case prometheusProvider:
		host, port := p.host("metricsProvider.httpHost"), p.port("metricsProvider.httpPort", "listen.metrics")
		p.config.Listen.Metrics = net.JoinHostPort(cmp.Or(host, "0.0.0.0"), cmp.Or(port, "7000"))
	default:
		p.reject(key, "write "+prometheusProvider+", or remove this setting", "the metrics provider %s is not supported", class)
	}
}

// readBindAttempts reads how often the server tries to listen for its peers. In ZooKeeper 0 stands for
// no limit.
func (p *zooCfgParser) readBindAttempts() {
	const byDefault = 3
	attempts := p.number("electionPortBindRetry", byDefault, anyNumber)
	if attempts < 0 {
		attempts = byDefault
	}
	p.config.Listen.PeersAttempts = cmp.Or(attempts, -1)
}
