package nodeconfig

import "strings"

// These texts of advice for operators are shared by several settings in the table below.
const (
	fixedTLS = "Clients' certificates are checked against the trust store only."
	majority = "A quorum is always a simple majority of the voting servers."
	javaAuth = "org.apache.zookeeper.server.auth."
)

// quorumTLS is the advice for the options of TLS between servers that cannot be changed.
const quorumTLS = "Servers' certificates are checked against the trust store only, and not for revocation."

// settingsTable lists all known keys of a zoo.cfg, and says whether this server supports each. It
// covers the administrator's guides of ZooKeeper 3.9 and 3.10, other common keys, and quorumlab's own. A
// setting that has a different name as a Java system property is listed under both names.
var settingsTable = []settingGroup{
	honoured(dataLocation, "dataDir", "The data is kept in its subfolder quorumlab. If it holds only ZooKeeper's data, the ensemble takes that over with its sessions, and leaves ZooKeeper's files as they are."),
	honoured(dataLocation, "dataLogDir", "The log is kept in its subfolder quorumlab. If the log is not where this says, the server refuses to start and explains how to move it."),
	honoured(dataLocation, "datadir.autocreate", "If false, dataDir and dataLogDir must exist."),
	honoured(noConcern, "autopurge.snapRetainCount autopurge.purgeInterval snapCount", "Old snapshots and logs are kept, for quorumlab data. With the next snapshot, and at most once in purgeInterval (hours, or a number with ms, s, m, h or d), all but the newest "+
		"snapRetainCount snapshots (at least 3) are removed; with 0, none is. Without purgeInterval they are removed at once. The newest 256 MiB stay in any case, "+
		"and with either autopurge setting so do snapRetainCount times snapCount writes. snapCount has no other effect. "+
		"Unlike in ZooKeeper, the oldest always go when the disk is almost full (runbooks/full-disk.md)."),
	honoured(quorums, "server.N dynamicConfigFile", "They name the servers, and who votes. To resize, edit them and restart the servers in turn: the voters change once a majority of them and all new voters list the same participants, and all running servers list the new voters. With reconfigEnabled=true they say who votes only when the cluster is new. The election port is not used. A second ; may be followed by the address for clients with TLS, which /zookeeper/config does not show."),
	honoured(quorums, "peerType", "If it is observer, the server's own server.N line must say so, too."),
	honoured(quorums, "reconfigEnabled", "Unless it is true, neither clients nor the admin port can change the members. If it is true, reconfig can add servers that no file names. With TLS or SASL they may connect before that. After each change the server writes zoo.cfg.dynamic.VERSION, and names that file in its zoo.cfg."),
	honoured(quorums, "standaloneEnabled", "If it is false, a single server.N line makes an ensemble of one, to which reconfig can add servers, and reconfig may leave one voter."),
	honoured(noConcern, "multiAddress.enabled", "Unless it is false, a server.N line may have several addresses, separated by |. A server listens at all of its own, and dials those of the others in turn."),
	honoured(noConcern, "clientPort quorumListenOnAllIPs", "They say where the server listens. A clientPort of 0 is closed."),
	honoured(noConcern, "electionPortBindRetry", "The server tries this often, once a second, to listen at its own name; the default is 3, and 0 means no limit. It answers ruok meanwhile."),
	honoured(quorums, "group.N weight.N", majority+" One group of all of them and equal weights are accepted; anything else is refused."),
	honoured(security, "clientPortAddress", "Clients are accepted at this address only."),
	honoured(noConcern, "tickTime initLimit syncLimit minSessionTimeout maxSessionTimeout znode.container.checkIntervalMs", "Times are rounded down to 100 ms, and initLimit is cut to 109 minutes."),
	honoured(noConcern, "maxClientCnxns maxCnxns globalOutstandingLimit jute.maxbuffer enforceQuota", "They limit clients as in ZooKeeper. The limits on messages between servers grow with jute.maxbuffer."),
	honoured(noConcern, "metricsProvider.className metricsProvider.httpHost metricsProvider.httpPort", "With the class "+prometheusProvider+
		", /metrics is served at this address. The defaults are 0.0.0.0 and 7000. Classes that are not part of ZooKeeper are refused."),
	honoured(security, "metricsProvider.httpsPort metricsProvider.ssl.need.client.auth metricsProvider.ssl.want.client.auth "+
		"metricsProvider.ssl.keyStore.location metricsProvider.ssl.keyStore.type metricsProvider.ssl.keyStore.password "+
		"metricsProvider.ssl.trustStore.location metricsProvider.ssl.trustStore.type metricsProvider.ssl.trustStore.password "+
		"metricsProvider.ssl.enabledProtocols metricsProvider.ssl.ciphersuites",
		"That class serves HTTPS here, by default only to callers with a trusted certificate. If httpPort is the same port, it serves HTTP too; another is refused. "+
			"The lists hold names, not patterns. The admin port still serves /metrics too."),
	honoured(noConcern, "fsync.warningthresholdms", "An fsync that takes longer is logged."),
	honoured(noConcern, "readonlymode.enabled", "A server without a quorum serves clients that accept stale reads. After a restart it does so only if it was idle when it stopped, or has had a leader since."),
	honoured(noConcern, "4lw.commands.whitelist", "The word srvr is always answered. The words dump, wchc and wchp leave out the paths that ACLs hide from a client without a login."),
	honoured(security, "enforce.auth.enabled enforce.auth.schemes", "The schemes are digest, sasl, x509 and ip. A request before such a login gets error -124, and the connection is closed. "+
		"As in ZooKeeper, every password is a digest login and every client has an ip, so only sasl, x509 or ACLs keep others out."),
	honoured(security, "java.security.auth.login.config sasl.serverconfig", "Clients log in by SASL with DIGEST-MD5. The users are the options user_NAME of "+
		"ZooKeeper's DigestLoginModule or Kafka's PlainLoginModule in the section Server of this JAAS file, or in the section that sasl.serverconfig names. "+
		"The file is read at the start. With a Krb5LoginModule there, which must have useKeyTab=true, keyTab and principal, they log in by Kerberos with AES. Other modules are refused."),
	honoured(security, "kerberos.removeHostFromPrincipal kerberos.removeRealmFromPrincipal security.auth_to_local",
		"They turn a client's principal into its name in ACLs. A principal to which no rule applies keeps its whole name. Patterns have Go's syntax, which lacks lookarounds."),
	honoured(security, "java.security.krb5.conf java.security.krb5.realm java.security.krb5.kdc",
		"They give Kerberos' default realm, and the KDCs that servers ask when they log in to each other. The default file is /etc/krb5.conf, and its directives include and includedir are not followed. Of its libdefaults, only default_realm, dns_lookup_kdc and udp_preference_limit count: clocks may differ by five minutes, or less just after a start, and keys must be AES."),
	honoured(security, "quorum.auth.kerberos.servicePrincipal", "If the section QuorumLearner has a Krb5LoginModule, a server asks for a ticket to this principal, "+
		"with _HOST replaced by the peer's host. It accepts only peers with the primary and the realm of its own principal in that section, and with that host or the host of a known server."),
	honoured(security, "quorum.auth.enableSasl quorum.auth.learnerRequireSasl quorum.auth.serverRequireSasl "+
		"quorum.auth.learner.saslLoginContext quorum.auth.server.saslLoginContext",
		"Servers log in to each other by Kerberos, or with DIGEST-MD5: with username and password from the section QuorumLearner of the JAAS file, as a user of its section QuorumServer. "+
			"To turn this on without an outage, set the first three keys to true one after another, and restart the servers in turn each time. "+
			"Unlike in ZooKeeper, the login precedes TLS. Whoever records it can try passwords against it, so choose a long random one."),
	honoured(security, "sessionRequireClientSASLAuth", "If true, it acts as enforce.auth.enabled=true with enforce.auth.schemes=sasl."),
	honoured(security, "requireClientAuthScheme", "The value sasl acts as sessionRequireClientSASLAuth=true. ZooKeeper ignores this setting, "+
		"so remove it if some clients do not log in."),
	honoured(security, "allowSaslFailedClients", "If true, a client whose SASL login fails stays connected without that identity, unless SASL is required."),
	honoured(security, "superUser superUser.*", "Each names a SASL user who passes all ACLs. As in ZooKeeper, a user named super always matches all ACL entries of the scheme sasl."),
	honoured(security, "SASLAuthenticationProvider.superPassword", "It replaces the password of user_super, which the JAAS file must have."),
	honoured(security, "skipACL", "If it is yes, the clients of this server pass all ACLs, and may use reconfig if reconfigEnabled is true. "+
		"Required logins and the admin port's login still apply. As in ZooKeeper, every other value keeps the ACLs, even true; the server warns of that."),
	honoured(security, "DigestAuthenticationProvider.superDigest", "This user passes all ACLs, and can log in at the admin port."),
	honoured(security, "X509AuthenticationProvider.superUser", "A client whose certificate has this subject passes all ACLs. "+
		"As in ACLs of the scheme x509, it is written in the form of RFC 2253, such as CN=ops,O=Example."),
	honoured(security, "secureClientPort secureClientPortAddress client.portUnification ssl.clientAuth", "Clients use TLS. This needs ssl.keyStore.location and, unless ssl.clientAuth is none, ssl.trustStore.location."),
	honoured(security, "client.secure", "This is a setting of clients, which some images also write for the server. If it is true, a client port must have TLS."),
	honoured(security, "ssl.keyStore.location ssl.keyStore.type ssl.keyStore.password ssl.keyStore.passwordPath "+
		"ssl.trustStore.location ssl.trustStore.type ssl.trustStore.password ssl.trustStore.passwordPath",
		"Stores are in PEM, PKCS12 or JKS, which is recognized by their content. They are reloaded when they change. A passwordPath overrides a password. "+
			"A key store in PKCS12 must have exactly one key, and a key in PEM must not be encrypted."),
	honoured(security, "ssl.server.trustStore.location ssl.server.trustStore.type ssl.server.trustStore.password ssl.server.trustStore.passwordPath", "This store replaces ssl.trustStore."),
	honoured(security, "ssl.quorum.keyStore.location ssl.quorum.keyStore.type ssl.quorum.keyStore.password ssl.quorum.keyStore.passwordPath "+
		"ssl.quorum.trustStore.location ssl.quorum.trustStore.type ssl.quorum.trustStore.password ssl.quorum.trustStore.passwordPath",
		"These stores are used by sslQuorum, portUnification, admin.forceHttps and admin.portUnification. They are read like those for clients."),
	honoured(security, "ssl.quorum.client.keyStore.location ssl.quorum.client.keyStore.type ssl.quorum.client.keyStore.password ssl.quorum.client.keyStore.passwordPath "+
		"ssl.quorum.server.trustStore.location ssl.quorum.server.trustStore.type ssl.quorum.server.trustStore.password ssl.quorum.server.trustStore.passwordPath",
		"The first store replaces ssl.quorum.keyStore when a server dials, and the second replaces ssl.quorum.trustStore when it accepts a server. The admin port uses neither. "+
			"With either, only the stores for dialing are tried on the peers before a reload."),
	honoured(security, "ssl.enabledProtocols ssl.ciphersuites ssl.quorum.enabledProtocols ssl.quorum.ciphersuites",
		"Nothing outside these lists is used. Of what they name, the server has TLSv1.2, TLSv1.3 and Go's secure cipher suites. "+
			"TLSv1.3 is used only if TLS_AES_128_GCM_SHA256 is allowed; on processors without AES instructions, allow TLS_CHACHA20_POLY1305_SHA256 too. "+
			"Without the lists, servers use TLSv1.3 among themselves. Those for the quorum also apply to the admin port."),
	honoured(security, "sslQuorum portUnification", "With sslQuorum, servers use mutual TLS. With portUnification, a server accepts other servers with and without TLS. "+
		"To turn TLS on without an outage, restart the servers in turn three times: with portUnification, with both, and with sslQuorum alone."),
	honoured(security, "ssl.quorum.hostnameVerification ssl.quorum.clientHostnameVerification ssl.quorum.allowReverseDnsLookup",
		"All are true by default, whatever fips-mode says. The certificate of server N must name the host in its server.N line, an IP address of that host, "+
			"or the name that a reverse lookup gives for that IP address. The common name counts if there is no subject alternative name."),
	honoured(security, "ssl.quorum.clientAuth", "Unlike in ZooKeeper, a server that dials must always show a trusted certificate. "+
		"With want or none, that certificate needs only the extended key usage serverAuth, and not clientAuth. With separate stores for dialing, either will do."),
	honoured(security, "admin.forceHttps admin.portUnification admin.needClientAuth", "The admin port uses HTTPS, or both HTTP and HTTPS. "+
		"With admin.needClientAuth, every caller that uses HTTPS needs a trusted certificate, even for health and metrics. A certificate does not replace a login."),
	honoured(security, "audit.enable", "Changes by clients and requests at the admin port are recorded in zookeeper_audit.log in dataDir. It is rolled over when it is full, and opened again at SIGHUP."),
	honoured(security, "quorumlab.zookeeper.auditFiles quorumlab.zookeeper.auditFileBytes", "The audit log keeps this many files of this size, by default ten of 10 MiB. They take at most a quarter of the free space."),
	honoured(noConcern, "admin.enableServer admin.serverAddress", "The admin port is open by default, at 0.0.0.0. All but health, metrics and statistics need a login. If none is configured, the commands find one in the data folder."),
	honoured(noConcern, "admin.serverPort", "The default is 8080. If this is not set and that port is taken, the server warns and runs without an admin port."),
	honoured(security, "admin.snapshot.enabled admin.restore.enabled", "If false, the admin port refuses GET /backup and the command snapshot, or PUT and POST /backup and the command restore."),

	honoured(security, "quorumlab.zookeeper.allowPlaintextKerberos", "If true, clients on other machines can log in by Kerberos without TLS, as they can in ZooKeeper. "+
		"Whoever is on the way can then act as those clients. The default is false, but a migration from a ZooKeeper that allowed such logins needs an explicit value."),
	honoured(security, "quorumlab.http.login", "NAME:PASSWORD is a login for the admin port."),
	honoured(security, "quorumlab.http.rootACL", "If true, digest users with all permissions on the root znode can log in at the admin port. "+
		"Protect the root first: by default any client can change its ACL."),
	honoured(security, "quorumlab.http.hosts", "Where no login is needed, a cluster of keys answers under these host names, separated by commas."),
	honoured(security, "quorumlab.tls.certificate quorumlab.tls.key quorumlab.tls.authority", "These PEM files turn on mutual TLS between servers. The certificate of server N needs the DNS name node-N.CLUSTER."),
	honoured(quorums, "quorumlab.cluster", "Servers with another cluster name are rejected. The default is zookeeper."),
	honoured(dataLocation, "quorumlab.awaitRestore", "If true, a server without data of its own accepts no clients until a backup has been restored into its cluster."),
	honoured(quorums, "quorumlab.parameters.*", "They set parameters of the protocol, such as reads, requestBudget and watchMemory. See quorumlab list protocols --json."),
	honoured(noConcern, "quorumlab.log.level quorumlab.log.format", "The level is debug, info, warn or error, and the format is text or json."),
	honoured(noConcern, "quorumlab.zookeeper.sessions", "The ensemble refuses sessions beyond this number, by default 100000. The leader's value takes effect when all servers are up."),
	honoured(noConcern, "quorumlab.limits.*", "They set the limits that quorumlab help serve lists."),

	unsupported(security, "ssl.quorum.crl ssl.quorum.ocsp", quorumTLS, "false"),
	unsupported(security, "ssl.quorum.context.supplier.class", quorumTLS, ""),
	unsupported(security, "kerberos.canonicalizeHostNames", "Write each host in its server.N line as its principal has it.", "false"),
	unsupported(security, "letAnySaslUserDoX", "No name in an ACL stands for all SASL users. Name each user, or require a login and use world:anyone.", ""),
	unsupported(security, "authProvider authProvider.*", "Java classes cannot be plugged in. The schemes digest, ip, sasl and x509 are always available.",
		javaAuth+"DigestAuthenticationProvider", javaAuth+"IPAuthenticationProvider", javaAuth+"SASLAuthenticationProvider", javaAuth+"X509AuthenticationProvider"),
	unsupported(security, "ssl.context.supplier.class", fixedTLS, ""),
	unsupported(security, "ssl.protocol ssl.quorum.protocol", "Choose the versions of TLS with ssl.enabledProtocols and ssl.quorum.enabledProtocols.", "", "TLS", "TLSv1.2", "TLSv1.3"),
	unsupported(security, "ssl.crl ssl.ocsp ssl.clientHostnameVerification ssl.allowReverseDnsLookup", fixedTLS, "false"),
	unsupported(security, "ssl.hostnameVerification", fixedTLS, "true", "false"),
	unsupported(security, "ssl.authProvider", fixedTLS, "x509"),
	unsupported(security, "DigestAuthenticationProvider.enabled", "Digest logins cannot be turned off. To require certificates, set enforce.auth.schemes=x509.", "true"),
	unsupported(security, "DigestAuthenticationProvider.digestAlg", "Digests are always SHA-1, so ACLs with other digests would match nobody.", "SHA1", "SHA-1"),
	unsupported(security, "IPAuthenticationProvider.usexforwardedfor", "A caller's address is always that of its connection.", "false"),
	unsupported(security, "ensembleAuthName", "The scheme ensemble is not implemented, so clients cannot check which cluster they have reached.", ""),
	unsupported(security, "audit.impl.class", "The audit log is always the file zookeeper_audit.log in dataDir.", "org.apache.zookeeper.audit.Slf4jAuditLogger"),
	unsupported(quorums, "oraclePath", majority, ""),
	unsupported(quorums, "electionAlg", "There is one election algorithm, as in ZooKeeper since 3.6.", "3"),
	unsupported(dataLocation, "db.autocreate", "The file initialize is not used. A server with an empty disk votes only after it has caught up, or if all servers are new.", "true"),

	unsupported(noConcern, "forceSync syncEnabled observer.syncEnabled", "Every server always syncs its log.", "yes", "true"),
	unsupported(noConcern, "leaderServes", "The leader always serves clients.", "yes"),
	unsupported(noConcern, "localSessionsEnabled localSessionsUpgradingEnabled", "All sessions are global.", "false"),
	unsupported(noConcern, "observerMasterPort", "Observers always follow the leader.", "", "0"),
	unsupported(noConcern, "extendedTypesEnabled", "Nodes with a time to live are always available.", "true"),
	unsupported(noConcern, "znode.container.maxNeverUsedIntervalMs", "A container that never had children is kept.", "0"),
	unsupported(noConcern, "connectionMaxTokens connection_throttle_tokens", "The rate of new connections is not limited. maxClientCnxns and maxCnxns limit their number.", "0"),
	unsupported(noConcern, "multiRead.maxOps multiRead.maxResponseBytes", "A multiRead returns at most 16 MiB."),
	unsupported(noConcern, "admin.commandURL", "The commands are always below /commands.", "/commands"),
	unsupported(noConcern, "admin.rateLimiterIntervalInMS", "Backups and restores are not limited in rate.", "0"),

	harmless("preAllocSize commitLogCount snapSizeLimitInKb txnLogSizeLimitInKb snapshotSizeFactor "+
		"snapshot.compression.method snapshot.trust.empty serializeLastProcessedZxid.enabled flushDelay maxWriteQueuePollTime maxBatchSize "+
		"jute.maxbuffer.extrasize emulate353TTLNodes digest.enabled closeSessionTxn.enabled",
		"They tune ZooKeeper's files. The server batches writes, takes snapshots and compares replicas by itself."),
	harmless("maxResponseCacheSize maxGetChildrenResponseCacheSize watchManagerName watcherCleanThreadsNum watcherCleanThreshold watcherCleanIntervalInSeconds "+
		"maxInProcessingDeadWatchers bitHashCacheSize enableEagerACLCheck nio.* commitProcessor.* znode.container.maxPerMinute serverCnxnFactory clientCnxnSocket clientPortListenBacklog "+
		"clientTcpKeepAlive advancedFlowControlEnabled netty.advancedFlowControl.enabled admin.idleTimeout admin.httpVersion",
		"They tune caches, threads and sockets of the Java implementation."),
	harmless("connectionTokenFillTime connectionTokenFillCount connectionFreezeTime connectionDropIncrease connectionDropDecrease connectionDecreaseRatio "+
		"connection_throttle_fill_time connection_throttle_fill_count connection_throttle_freeze_time connection_throttle_drop_increase connection_throttle_drop_decrease "+
		"connection_throttle_decrease_ratio connection_throttle_weight_enabled connection_throttle_global_session_weight connection_throttle_local_session_weight "+
		"connection_throttle_renew_session_weight requestThrottleLimit request_throttle_max_requests requestThrottleStallTime request_throttle_stall_time "+
		"requestThrottleDropStale request_throttle_drop_stale requestStaleLatencyCheck request_stale_latency_check requestStaleConnectionCheck request_stale_connection_check "+
		"request_throttler.shutdownTimeout throttledOpWaitTime throttled_op_wait_time largeRequestMaxBytes largeRequestThreshold",
		"They tune ZooKeeper's throttlers. The server applies back-pressure, within globalOutstandingLimit and quorumlab.limits.requestBytes."),
	harmless("fastleader.minNotificationInterval fastleader.maxNotificationInterval maxTimeToWaitForEpoch leader.maxTimeToWaitForEpoch "+
		"connectToLearnerMasterLimit cnxTimeout quorumCnxnTimeoutMs quorum.cnxn.threads.size tcpKeepAlive observer.reconnectDelayMs observer.election.DelayMs "+
		"maxConcurrentSnapSyncs leader.maxConcurrentSnapSyncs maxConcurrentDiffSyncs leader.maxConcurrentDiffSyncs learner.closeSocketAsync leader.closeSocketAsync "+
		"learner.asyncSending forward_learner_requests_to_commit_processor_disabled follower.skipLearnerRequestToNextProcessor "+
		"multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs version",
		"They tune how ZooKeeper's servers talk to each other, and do not change who forms a quorum."),
	harmless("ssl.sslProvider ssl.handshakeDetectionTimeoutMillis ssl.quorum.handshakeDetectionTimeoutMillis client.certReload sslQuorumReloadCertFiles fips-mode outstandingHandshake.limit "+
		"netty.server.outstandingHandshake.limit netty.server.earlyDropSecureConnectionHandshakes jaasLoginRenew kerberos.shutdownTimeoutMs",
		"They tune Java's TLS and SASL libraries, and turn no protection on. Certificates are always reloaded."),
	harmless("sasl.client sasl.clientconfig sasl.client.username sasl.client.canonicalize.hostname sasl.client.allowReverseDnsLookup ssl.client.keyStore.* hostProvider.* shuffleDnsResponse",
		"They are settings of clients, which share JVMFLAGS with the server."),
	harmless("quorum.auth.learner.loginContext quorum.auth.server.loginContext",
		"Many guides have them, but ZooKeeper ignores them, too. The keys that count end in saslLoginContext."),
	harmless("messageTracker.BufferSize messageTracker.Enabled metricsProvider.exportJvmInfo metricsProvider.numWorkerThreads metricsProvider.maxQueueSize "+
		"metricsProvider.workerShutdownTimeoutMs metricsProvider.prometheusMetricsSummaryRotateIntervalSeconds metricsProvider.httpVersion jvm.pause.* pathStats.* jmx.* log.* tracelog.* root.logger audit.logger auditlog.* console.threshold",
		"They tune the logging and monitoring of the JVM. The server logs to its standard error."),
}

// honoured returns an entry for the table of ZooKeeper's zoo.cfg settings. The entry declares that
// this server supports the given keys, which are separated by spaces. atStake says what these
// settings affect, such as security, and note is their documentation.
func honoured(atStake concern, keys, note string) settingGroup {
	return settingGroup{support: Honoured, concern: atStake, keys: strings.Fields(keys), note: note}
}

// harmless returns a group of zoo.cfg settings that the server can safely ignore. keys lists their
// keys, separated by spaces, and note documents them.
func harmless(keys, note string) settingGroup {
	return settingGroup{support: Harmless, keys: strings.Fields(keys), note: note}
}

// unsupported describes a group of settings in ZooKeeper's zoo.cfg that this server does not
// implement. atStake says what depends on the settings, such as security. The argument `keys` lists
// their names, separated by spaces, and `note` is advice for the operator. Any further arguments
// are values that are allowed anyway, because the server already behaves that way.
func unsupported(atStake concern, keys, note string, accepted ...string) settingGroup {
	return settingGroup{support: Unsupported, concern: atStake, keys: strings.Fields(keys), note: note, accepted: accepted}
}
