# Three nodes on one machine, each beside its application, which writes /data/shop.db on the same volume.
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
# Nobody but the nodes is in this network, so they may be open to it. Between machines they need certificates.
networks:
  raft: {internal: true}
volumes:
  data1: {}
  data2: {}
  data3: {}
