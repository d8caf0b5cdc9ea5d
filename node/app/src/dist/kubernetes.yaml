# Marmot as a sidecar of an application whose SQLite file is /data/shop.db. Needs Kubernetes 1.29.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  clusterIP: None
  # Nodes must discover each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: shop}
  ports:
    - {name: raft, port: 8610}
---
# For clients. It lists only ready pods.
apiVersion: v1
kind: Service
metadata:
  name: shop-http
spec:
  selector: {app: shop}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: shop}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop
  replicas: 3
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      # Without OnRootMismatch, every mount would open Marmot's private files to the group.
      securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch}
      # Lets Marmot see the application's open transactions, and wait for them.
      shareProcessNamespace: true
      enableServiceLinks: false
      # Shared by both containers: 30 s for the application, then Marmot sends its last commits.
      terminationGracePeriodSeconds: 45
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: shop}
      initContainers:
        # A native sidecar: it starts before the application, and stops after it.
        - name: marmot
          restartPolicy: Always
          image: marmot
          command: [marmot, run, --node-id, from-hostname]
          env:
            - {name: MARMOT_DB_PATH, value: /data/shop.db}
            - {name: MARMOT_CREATE_DB, value: "true"}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            # The first three pods bootstrap the cluster; additional pods join it.
            - {name: MARMOT_BOOTSTRAP, value: "srv:_raft._tcp.shop.$(NAMESPACE).svc.cluster.local"}
            - {name: MARMOT_BIND_PANE, value: "0.0.0.0:6010"}
            - name: MARMOT_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: marmot, key: cluster-secret}}
            - name: AUTH_KEY
              valueFrom: {secretKeyRef: {name: marmot, key: auth-key}}
          ports:
            - {name: raft, containerPort: 8610}
            - {name: pane, containerPort: 6010}
          # The application waits for its file, for up to a day, but not for a quorum.
          startupProbe: {httpGet: {path: /usable, port: pane}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 43200}
          # /readyz would take every pod out of service when the quorum is lost.
          readinessProbe: {httpGet: {path: /usable, port: pane}, periodSeconds: 5, timeoutSeconds: 5}
          livenessProbe: {httpGet: {path: /healthz, port: pane}, timeoutSeconds: 5, failureThreshold: 6}
          resources: {requests: {memory: 256Mi, cpu: 100m}}
          securityContext: {readOnlyRootFilesystem: true}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      containers:
        - name: application
          image: shop
          ports:
            - {name: http, containerPort: 3000}
          readinessProbe: {tcpSocket: {port: http}}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes:
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
