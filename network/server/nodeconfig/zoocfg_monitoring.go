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
		p.readMetricsPort()
	default:
		p.reject(key, "write "+prometheusProvider+", or remove this setting", "the metrics provider %s is not supported", class)
	}
}

// readMetricsPort reads the port for HTTP, HTTPS or both. -1 stands for none.
func (p *zooCfgParser) readMetricsPort() {
	const plainKey, secureKey, ssl = "metricsProvider.httpPort", "metricsProvider.httpsPort", "metricsProvider.ssl."
	c, host := p.config, cmp.Or(p.host("metricsProvider.httpHost"), "0.0.0.0")
	if !p.hasNumber(secureKey) || p.text(secureKey) == "-1" {
		c.Listen.Metrics = net.JoinHostPort(host, cmp.Or(p.port(plainKey, "listen.metrics"), "7000"))
		if key := ssl + "need.client.auth"; p.boolean(key, false) {
			p.reject(key, "set "+secureKey, "%s=true has no effect without HTTPS", key)
		}
		return
	}
	port := p.port(secureKey, "listen.metrics")
	c.Listen.Metrics, c.Metrics.Unified = net.JoinHostPort(host, port), p.hasNumber(plainKey) && p.text(plainKey) != "-1"
	if c.Metrics.Unified && p.port(plainKey, "listen.metrics") != port { // ZooKeeper's guide promises both, but 3.10 opens only the one for HTTPS.
		p.reject(plainKey, "remove it to serve only HTTPS, or give both the same port", "%s differs from %s, and metrics have only one port", plainKey, secureKey)
	}
	needs, wants := p.boolean(ssl+"need.client.auth", true), p.boolean(ssl+"want.client.auth", true)
	c.Metrics.TLS = p.readStores(secureKey, ssl, "", "metrics.tls", needs)
	if !needs && wants && c.Metrics.TLS.Authority != "" {
		c.Metrics.ClientAuth = "want"
	} else if !needs {
		c.Metrics.ClientAuth = "none"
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
