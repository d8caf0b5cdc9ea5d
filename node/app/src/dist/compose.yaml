# Three nodes on one machine. Each shares a volume with an application that writes /data/shop.db.
x-node: &node
  image: marmot
  restart: on-failure
  stop_grace_period: 15s
  networks: [raft]
services:
  marmot1:
    <<: *node
    environment: {MARMOT_NODE_ID: "1", MARMOT_INSECURE: "true", MARMOT_DB_PATH: /data/shop.db, MARMOT_BOOTSTRAP: "1@marmot1:8610,2@marmot2:8610,3@marmot3:8610"}
    volumes: ["data1:/data"]
  marmot2:
    <<: *node
    environment: {MARMOT_NODE_ID: "2", MARMOT_INSECURE: "true", MARMOT_DB_PATH: /data/shop.db, MARMOT_BOOTSTRAP: "1@marmot1:8610,2@marmot2:8610,3@marmot3:8610"}
    volumes: ["data2:/data"]
  marmot3:
    <<: *node
    environment: {MARMOT_NODE_ID: "3", MARMOT_INSECURE: "true", MARMOT_DB_PATH: /data/shop.db, MARMOT_BOOTSTRAP: "1@marmot1:8610,2@marmot2:8610,3@marmot3:8610"}
    volumes: ["data3:/data"]
# MARMOT_INSECURE is acceptable because only the nodes are on this network. Use TLS between machines.
networks:
  raft: {internal: true}
volumes:
  data1: {}
  data2: {}
  data3: {}
