# all: every pod runs the application and writes, and Marmot is its sidecar.
# primary: Marmot runs the application on one pod, behind a proxy on every pod.
writers: all

# To scale down, lower this by one, then run `marmot remove` for the node that left. Its id cannot be reused.
replicas: 3

# The SQLite file. Its directory is the pod's volume.
database: /data/app.db

# With writers: primary, replicate this whole directory in place of `database`, such as /data/app.
# Its parent is the pod's volume. Choose at the first install: a cluster cannot change between the two.
dataDir: ""

application:
  # Required. With writers: primary, it must contain /opt/marmot from Marmot's image, bash and setsid.
  image: ""
  imagePullPolicy: IfNotPresent
  # With writers: primary, bind it to 127.0.0.1: writes that bypass the proxy can be lost.
  port: 3000
  # Required with writers: primary: the shell command that runs the application in the foreground.
  exec: ""
  # Only with writers: all.
  command: []
  args: []
  readinessProbe: {}  # default: the port accepts connections
  env: []
  envFrom: []
  resources: {}
  # Files outside the database or dataDir are not replicated. Mount shared storage from `volumes` here.
  volumeMounts: []

marmot:
  # The sidecar's image, built from the Dockerfile.
  image: marmot
  imagePullPolicy: IfNotPresent
  # An existing Secret with the keys cluster-secret and auth-key.
  secretName: marmot
  # Further keys of marmot.yaml, such as exclude, snapshot-store or tls-cert.
  options: {}
  # For the credentials of stores and sinks.
  env: []
  envFrom: []
  volumeMounts: []
  # Only with writers: all.
  resources:
    requests: {memory: 256Mi, cpu: 100m}

service:
  type: ClusterIP
  port: 80
  # With writers: primary, the addresses of your ingress, such as 10.42.0.0/16. Marmot replaces the
  # X-Forwarded-* headers of all others, so the application would see neither the client nor https.
  trustedProxies: []

storage:
  size: 10Gi
  className: ""

volumes: []

# Marmot and the application run as this user and group.
user: 1000

# Keep two pods off one machine. Turn this off only to try the chart on a single machine.
antiAffinity: true

# For the application and then Marmot, which needs 10 s, or 30 s more than exec-grace with writers: primary.
terminationGracePeriodSeconds: 70

clusterDomain: cluster.local
imagePullSecrets: []
podAnnotations: {}
nodeSelector: {}
tolerations: []
