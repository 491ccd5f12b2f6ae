package nodeconfig_test

import "testing"

// Each entry has the settings that set one image, chart or operator apart from the others.
func TestSettingsOfCommonImagesAreAccepted(t *testing.T) {
	const (
		secure = "secureClientPort=2281\nssl.keyStore.location=k\nssl.trustStore.location=t\n"
		quorum = "sslQuorum=true\nssl.quorum.keyStore.location=k\nssl.quorum.trustStore.location=t\n"
	)
	for name, lines := range map[string]string{
		"Bitnami":   secure + quorum + "client.secure=true\nssl.clientAuth=none\nssl.quorum.clientAuth=none\nmaxCnxns=0",
		"Altinity":  "skipACL=true\nmaxSessionTimeout=60000000\nfastleader.maxNotificationInterval=10000",
		"Confluent": secure + "ssl.enabledProtocols=TLSv1.2\nssl.ciphersuites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
		"Stackable": quorum + "client.portUnification=true\nssl.keyStore.location=k\nssl.trustStore.location=t\nssl.hostnameVerification=true",
		"Vespa":     quorum + "ssl.quorum.protocol=TLS\nssl.quorum.enabledProtocols=TLSv1.2\nssl.quorum.clientAuth=NEED",
		"settings without effect": "sasl.clientconfig=Client\nquorum.auth.enableSasl=false\nquorum.auth.learner.loginContext=Learner\n" +
			"metricsProvider.className=org.apache.zookeeper.metrics.impl.NullMetricsProvider",
	} {
		if _, _, err := parseZooCfgText(t, minimalZooCfg+lines, ""); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
