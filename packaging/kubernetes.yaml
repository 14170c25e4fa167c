# Three nodes, at http://hypertools:8080 within their namespace. See docs/reference/containers.md.
#   openssl rand -hex 32 | kubectl create secret generic hypertools --from-file=cluster=/dev/stdin
#   sed 's,localhost/hypertools,YOUR-IMAGE:VERSION,' packaging/kubernetes.yaml | kubectl apply -f -
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hypertools
spec:
  replicas: 3
  serviceName: hypertools-peers
  # No node gets ready before all have started.
  podManagementPolicy: Parallel
  # A rollout stops the next pod only when the Service has had time to learn of the last one.
  minReadySeconds: 10
  selector:
    matchLabels: {app: hypertools}
  template:
    metadata:
      labels: {app: hypertools}
    spec:
      automountServiceAccountToken: false
      # These variables would begin with HYPERTOOLS_, like the settings of the tools.
      enableServiceLinks: false
      # After the 10 seconds of preStop, a node gives open calls 30 seconds.
      terminationGracePeriodSeconds: 55
      securityContext:
        runAsNonRoot: true
        runAsUser: 9737
        runAsGroup: 9737
        fsGroup: 9737
        # Otherwise each start would make the files of models writable.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app: hypertools}
      containers:
        - name: node
          image: localhost/hypertools
          imagePullPolicy: IfNotPresent
          command:
            - registry-admin
            - run
            - --cluster=hypertools-0.hypertools-peers,hypertools-1.hypertools-peers,hypertools-2.hypertools-peers
            - --cluster-secret=/secret/cluster
            - --drives
            - --http=0.0.0.0:8080
            - --backup=/backups/hub
            # With them, a restored cluster keeps its key, history and trash.
            - --backup-secrets
            - --keep-backups=30d
          ports:
            - {name: http, containerPort: 8080}
            - {name: peers, containerPort: 9737}
          # There is no liveness probe: a restart does not help a node that waits for its peers, or catches up.
          readinessProbe:
            # A pod with a new volume first fetches its replicas, so that a rollout does not delete the last ones.
            httpGet: {path: "/ready?replicas", port: 8080}
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # The Service still sends new connections for a moment after a pod is told to stop.
            preStop:
              exec: {command: [sleep, "10"]}
          resources:
            requests: {cpu: 250m, memory: 512Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secret, mountPath: /secret, readOnly: true}
            - {name: backups, mountPath: /backups}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: secret
          secret: {secretName: hypertools, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
    # A storageClassName can put these on other disks than the stores.
    - metadata:
        name: backups
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 150Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: hypertools-peers
spec:
  clusterIP: None
  # The nodes must find each other to get ready.
  publishNotReadyAddresses: true
  selector: {app: hypertools}
  ports:
    - {name: peers, port: 9737}
---
apiVersion: v1
kind: Service
metadata:
  name: hypertools
spec:
  # All requests of an upload must reach the same node.
  sessionAffinity: ClientIP
  selector: {app: hypertools}
  ports:
    - {name: http, port: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hypertools
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: hypertools}
