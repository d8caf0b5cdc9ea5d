# Three nodes on one machine. Put MARMOT_CLUSTER_SECRET=<output of `openssl rand -hex 32`> into the
# file .env, then run `docker compose up -d`.
# Give each an application that starts after it and stops before it:
#   shop1:
#     image: shop
#     user: "1000:1000"
#     volumes: ["data1:/data"]
#     depends_on: {marmot1: {condition: service_healthy}}
x-node: &node
  image: marmot
  restart: unless-stopped
  stop_grace_period: 55s
  # A backup outside the volumes fails, rather than vanishing with the container.
  read_only: true
x-environment: &environment
  MARMOT_DB_PATH: /data/shop.db
  MARMOT_CREATE_DB: "true"
  MARMOT_BOOTSTRAP: 1@marmot1:8610,2@marmot2:8610,3@marmot3:8610
  MARMOT_CLUSTER_SECRET: ${MARMOT_CLUSTER_SECRET:?put a random secret into .env}
services:
  marmot1:
    <<: *node
    environment: {<<: *environment, MARMOT_NODE_ID: "1"}
    volumes: ["data1:/data", "tmp1:/tmp"]
  marmot2:
    <<: *node
    environment: {<<: *environment, MARMOT_NODE_ID: "2"}
    volumes: ["data2:/data", "tmp2:/tmp"]
  marmot3:
    <<: *node
    environment: {<<: *environment, MARMOT_NODE_ID: "3"}
    volumes: ["data3:/data", "tmp3:/tmp"]
volumes:
  data1: {}
  data2: {}
  data3: {}
  tmp1: {}
  tmp2: {}
  tmp3: {}
