# Three servers in Kubernetes, which clients reach at zk:2181. Put your image, built with the Dockerfile beside
# this file, in place of "quorumlab". Each pod needs a Kubernetes node of its own. Then:
#
#   printf %s "ops:$(openssl rand -hex 16)" | kubectl create secret generic zk --from-file login=/dev/stdin
#   kubectl apply --filename statefulset.yaml
#   kubectl exec zk-0 -- quorumlab cluster status --servers localhost:8080
#
# The login protects the admin port, and backups need it. Clients have no TLS and no logins here; the operator's guide
# shows the settings for those. Pod zk-0 is server.1. The pods meet the Pod Security Standard "restricted". The
# NetworkPolicy is all that keeps other pods from posing as a server, so your cluster's network must enforce such
# policies. Each night a job writes a backup to the volume zk-backups, which keeps those of a week.
#
# To resize, edit the server.N lines. To grow, run `kubectl rollout restart statefulset/zk`, and raise the replicas
# after that restart. To shrink, delete the pods that stay one by one, wait until `quorumlab cluster members` no
# longer lists the others, and then lower the replicas.
apiVersion: v1
kind: ConfigMap
metadata: {name: zk}
data:
  zoo.cfg: |
    dataDir=/data
    clientPort=2181
    tickTime=2000
    4lw.commands.whitelist=ruok,mntr
    quorumListenOnAllIPs=true
    server.1=zk-0.zk-peers:2888:3888
    server.2=zk-1.zk-peers:2888:3888
    server.3=zk-2.zk-peers:2888:3888
---
apiVersion: v1
kind: Service
metadata: {name: zk-peers}
spec:
  clusterIP: None
  # No server is ready before the servers have found each other.
  publishNotReadyAddresses: true
  selector: {app: zk}
  # Prometheus finds each server's /metrics through the port "admin".
  ports: [{name: peers, port: 2888}, {name: admin, port: 8080}]
---
apiVersion: v1
kind: Service
metadata: {name: zk}
spec:
  selector: {app: zk}
  ports: [{name: clients, port: 2181}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: zk}
spec:
  podSelector: {matchLabels: {app: zk}}
  policyTypes: [Ingress]
  ingress:
    - {ports: [{port: 2888}], from: [{podSelector: {matchLabels: {app: zk}}}]}
    - {ports: [{port: 2181}, {port: 8080}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: zk}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: zk}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: zk}
spec:
  serviceName: zk-peers
  replicas: 3
  # A new ensemble begins only when all its servers are up, so the pods must not wait for each other.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: zk}}
  template:
    metadata: {labels: {app: zk}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: zk}}}
      containers:
        - name: server
          image: quorumlab
          command: [sh, -c, 'expr "${HOSTNAME##*-}" + 1 >/data/myid && exec quorumlab serve --config /conf/zoo.cfg']
          env:
            - {name: GOGC, value: "200"} # The heap may grow to three times the data.
            - {name: QUORUMLAB_LOGIN, valueFrom: {secretKeyRef: {name: zk, key: login}}}
            - {name: SERVER_JVMFLAGS, value: "-Dzookeeper.quorumlab.http.login=$(QUORUMLAB_LOGIN)"}
          ports:
            - {name: clients, containerPort: 2181}
            - {name: peers, containerPort: 2888}
            - {name: admin, containerPort: 8080}
          livenessProbe: {httpGet: {path: /commands/ruok, port: admin}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: admin}, timeoutSeconds: 5, periodSeconds: 5}
          # 2Gi of memory hold a tree of 256 MiB; see runbooks/size.md.
          resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 2Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: conf, mountPath: /conf}
      volumes: [{name: conf, configMap: {name: zk}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: zk-backups}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: zk-backup}
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: OnFailure
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: backup
              image: quorumlab
              command: [sh, -c, 'exec quorumlab cluster backup --force "/backups/`date +%A`.jsonl"']
              env:
                - {name: QUORUMLAB_LOGIN, valueFrom: {secretKeyRef: {name: zk, key: login}}}
                - {name: QUORUMLAB_ADMIN_SERVERS, value: "zk-0.zk-peers:8080,zk-1.zk-peers:8080,zk-2.zk-peers:8080"}
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              volumeMounts: [{name: backups, mountPath: /backups}]
          volumes: [{name: backups, persistentVolumeClaim: {claimName: zk-backups}}]
